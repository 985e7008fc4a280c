# SPDX-License-Identifier: Apache-2.0
find_package(PkgConfig REQUIRED)
pkg_check_modules(GRPC REQUIRED IMPORTED_TARGET grpc++)
find_program(GANTRY_GRPC_PLUGIN grpc_cpp_plugin REQUIRED)
set(SCALER_PROTO "${CMAKE_CURRENT_BINARY_DIR}/external_scaler")
add_custom_command(
  OUTPUT "${SCALER_PROTO}.pb.cc" "${SCALER_PROTO}.pb.h" "${SCALER_PROTO}.grpc.pb.cc" "${SCALER_PROTO}.grpc.pb.h"
  COMMAND protobuf::protoc -I "${CMAKE_CURRENT_SOURCE_DIR}/autoscaling" --cpp_out "${CMAKE_CURRENT_BINARY_DIR}"
          --grpc_out "${CMAKE_CURRENT_BINARY_DIR}" --plugin protoc-gen-grpc=${GANTRY_GRPC_PLUGIN} external_scaler.proto
  DEPENDS autoscaling/external_scaler.proto)
# Generated code does not follow our warnings.
add_library(gantry_scaler_proto STATIC "${SCALER_PROTO}.pb.cc" "${SCALER_PROTO}.grpc.pb.cc")
target_include_directories(gantry_scaler_proto SYSTEM PUBLIC "${CMAKE_CURRENT_BINARY_DIR}")
target_link_libraries(gantry_scaler_proto PUBLIC PkgConfig::GRPC protobuf::libprotobuf)
# Debian 12's Abseil includes <ciso646>, which has a #warning.
target_compile_options(gantry_scaler_proto PUBLIC "-Wno-$<IF:$<CXX_COMPILER_ID:GNU>,cpp,#warnings>")

# Shared by both operators.
gantry_library(NAME operator_resource SRCS common/custom_resource.cc DEPS base logging json kube)
target_include_directories(gantry_operator_resource PUBLIC "${PROJECT_SOURCE_DIR}")

gantry_library(NAME operator_app
  SRCS
    app.cc
    cluster_status.cc
    operator_metrics.cc
    reconciler.cc
    autoscaling/activity_streams.cc
    autoscaling/group_lag.cc
    autoscaling/group_meter.cc
    autoscaling/group_scaling.cc
    autoscaling/lag_cache.cc
    autoscaling/lag_watch.cc
    autoscaling/scaler.cc
    autoscaling/scaler_tls.cc
    autoscaling/scaling_spec.cc
    autoscaling/wanted_replicas.cc
    backups/backup_reconciler.cc
    broker_sets/administrator.cc
    broker_sets/cluster_report.cc
    broker_sets/drain_records.cc
    broker_sets/leader_spread.cc
    broker_sets/leaving_sets.cc
    broker_sets/removed_sets.cc
    common/broker_sets.cc
    common/site_view.cc
    placement/member_placement.cc
    placement/pod_map.cc
    resources/group_kind.cc
    resources/new_sets.cc
    resources/owner_records.cc
    resources/resource_claims.cc
    resources/resource_copies.cc
    resources/resource_deletion.cc
    resources/resource_quotas.cc
    resources/resource_reconciler.cc
    resources/topic_kind.cc
    resources/topic_placement.cc
    resources/topic_sets.cc
    resources/user_kind.cc
    sites/site_report.cc
    sites/switchover_reconciler.cc
  DEPS access base errors logging json metrics config http membership_client kube protocol client secrets tls
       operator_resource
  LINK OpenSSL::SSL Threads::Threads gantry_scaler_proto)
target_include_directories(gantry_operator_app PUBLIC "${PROJECT_SOURCE_DIR}")
target_compile_definitions(gantry_operator_app PRIVATE GANTRY_VERSION="${PROJECT_VERSION}")

gantry_executable(NAME gantry-operator SRCS main.cc DEPS operator_app process)

gantry_library(NAME cluster_operator_app
  SRCS
    clusters/app.cc
    clusters/cluster_condition.cc
    clusters/cluster_manager.cc
    clusters/cluster_reconciler.cc
    clusters/cluster_worker.cc
    clusters/crds.cc
    clusters/default_spread.cc
    clusters/grants.cc
    clusters/helm.cc
    clusters/hooks.cc
    clusters/installer.cc
    clusters/leftovers.cc
    clusters/live_objects.cc
    clusters/load_balancers.cc
    clusters/ownership.cc
    clusters/release.cc
    clusters/release_plan.cc
    clusters/retained.cc
    clusters/secret_plan.cc
    clusters/secret_reconciler.cc
    clusters/security_step.cc
    clusters/spec_checks.cc
    clusters/uninstall.cc
    clusters/unserved.cc
    clusters/upgrade_plan.cc
  DEPS base errors logging json metrics config http kube process protocol secrets tls operator_resource
  LINK Threads::Threads yaml-cpp)
target_compile_definitions(gantry_cluster_operator_app PRIVATE GANTRY_VERSION="${PROJECT_VERSION}")

gantry_executable(NAME gantry-cluster-operator SRCS clusters/main.cc DEPS cluster_operator_app process)
