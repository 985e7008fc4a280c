# SPDX-License-Identifier: Apache-2.0
protobuf_generate_cpp(GANTRY_OTLP_PROTO_SRCS GANTRY_OTLP_PROTO_HDRS otlp.proto)
# Generated code does not follow our warnings.
add_library(gantry_otlp_proto STATIC ${GANTRY_OTLP_PROTO_SRCS} ${GANTRY_OTLP_PROTO_HDRS})
target_include_directories(gantry_otlp_proto SYSTEM PUBLIC "${CMAKE_CURRENT_BINARY_DIR}")
target_link_libraries(gantry_otlp_proto PUBLIC protobuf::libprotobuf)

gantry_library(NAME otlp SRCS encoder.cc exporter.cc grpc_call.cc
               DEPS base logging metrics url LINK gantry_otlp_proto)
target_link_libraries(gantry_otlp PRIVATE PkgConfig::CURL OpenSSL::SSL)
