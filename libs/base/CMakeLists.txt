gantry_library(NAME base SRCS base64.cc clock.cc crc32.cc recycling.cc text_file.cc units.cc utf8.cc
               LINK ${GANTRY_ISAL} ${GANTRY_UTF8PROC} Boost::headers OpenSSL::Crypto fmt::fmt)
