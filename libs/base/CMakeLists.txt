gantry_library(NAME base SRCS base64.cc clock.cc crc32.cc recycling.cc text_file.cc LINK ${GANTRY_ISAL} fmt::fmt)
