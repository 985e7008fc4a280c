# SPDX-License-Identifier: Apache-2.0
# Micro benchmarks. Figures count only from the release preset.
find_package(benchmark REQUIRED)
gantry_executable(NAME header_codec_bench SRCS header_codec_bench.cc DEPS protocol
                  LINK benchmark::benchmark)
gantry_executable(NAME key_index_bench SRCS key_index_bench.cc DEPS index
                  LINK benchmark::benchmark)
gantry_executable(NAME state_snapshot_bench SRCS state_snapshot_bench.cc DEPS state
                  LINK benchmark::benchmark)
