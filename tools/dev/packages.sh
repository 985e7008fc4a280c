# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2034
# The packages of Debian 12 and 13. Each command of ./dev installs the ones it needs, and so does the Dockerfile.
# toolchain.sh has the compiler, CMake, Python and Java. Debian's g++ builds only the earlier releases.

build_tools=(ca-certificates git ninja-build g++ pkg-config ccache mold protobuf-compiler)
build_libraries=(
  libboost-dev libssl-dev libyaml-cpp-dev libprotobuf-dev prometheus-cpp-dev
  libcpp-httplib-dev libspdlog-dev libfmt-dev libcli11-dev nlohmann-json3-dev libisal-dev zlib1g-dev
  liblz4-dev libzstd-dev libnghttp2-dev libcurl4-openssl-dev libutf8proc-dev libpugixml-dev
)
run_packages=("${build_tools[@]}" "${build_libraries[@]}") # enough for ./dev run
build_tools+=(protobuf-compiler-grpc)                       # these two are for the operator
build_libraries+=(libgrpc++-dev)
build_packages=("${build_tools[@]}" "${build_libraries[@]}")
# Instead of them, for a build on x86-64 that makes programs for arm64.
build_packages_arm64=("${build_tools[@]}" libc6-dev:arm64 "${build_libraries[@]/%/:arm64}")
# Their programs go into the image gantry/gantry.
image_packages=(busybox curl netcat-openbsd)
# CMake looks for these, also if no test is built, unless GANTRY_MINIMAL is on.
test_libraries=(libgtest-dev libgmock-dev libbenchmark-dev)
# libclang-rt has a header that the fuzz targets include, whichever compiler builds them.
test_packages=("${test_libraries[@]}" libclang-rt-22-dev curl dpkg-dev e2fsprogs faketime iproute2 nftables procps)
clang_packages=(clang-22 clang-tidy-22 clang-format-22)
lint_packages=("${clang_packages[@]}" shellcheck)
