# SPDX-License-Identifier: Apache-2.0
gantry_library(NAME http
  SRCS browser_guard.cc health.cc http_client.cc http_server.cc listener.cc metrics_endpoint.cc router.cc token.cc
  DEPS base errors logging metrics net secrets tls url
  LINK Threads::Threads)
# Boost 1.74 does not know that today's clang has standard coroutines.
target_compile_definitions(gantry_http PRIVATE BOOST_BEAST_USE_STD_STRING_VIEW BOOST_ASIO_HAS_CO_AWAIT=1
                                               BOOST_ASIO_HAS_STD_COROUTINE=1)

# The shape of httplib's classes depends on the macros Debian built it with; pkg-config names them.
# PRIVATE, so that they reach this library only.
find_package(PkgConfig REQUIRED)
pkg_check_modules(HTTPLIB REQUIRED IMPORTED_TARGET GLOBAL cpp-httplib)
target_link_libraries(gantry_http PRIVATE PkgConfig::HTTPLIB OpenSSL::SSL nlohmann_json::nlohmann_json)
