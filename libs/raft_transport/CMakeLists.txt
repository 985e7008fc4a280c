# SPDX-License-Identifier: Apache-2.0
protobuf_generate_cpp(GANTRY_PEER_PROTO_SRCS GANTRY_PEER_PROTO_HDRS peer.proto)
# Generated code does not follow our warnings.
add_library(gantry_raft_transport_proto STATIC ${GANTRY_PEER_PROTO_SRCS} ${GANTRY_PEER_PROTO_HDRS})
target_include_directories(gantry_raft_transport_proto SYSTEM PUBLIC "${CMAKE_CURRENT_BINARY_DIR}")
target_link_libraries(gantry_raft_transport_proto PUBLIC protobuf::libprotobuf)

gantry_library(NAME raft_transport
  SRCS codec.cc formation.cc hello.cc proof.cc removal.cc tcp_transport.cc
  DEPS base logging io runtime net raft replog
  LINK gantry_raft_transport_proto OpenSSL::Crypto)
