# SPDX-License-Identifier: Apache-2.0
add_subdirectory(support/raft)
add_subdirectory(unit)
add_subdirectory(sim)
add_subdirectory(bench)
add_subdirectory(fuzz)
add_subdirectory(script)
