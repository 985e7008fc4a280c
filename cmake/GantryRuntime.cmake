# SPDX-License-Identifier: Apache-2.0
# gantry_install(product)
#   Installs a program with the compiler's runtime libraries, which are newer than Debian's (ADR 0062). Each program has its
#   own copy in lib/<product>, so that no package depends on another.
include(GNUInstallDirs)
set(GANTRY_RUNTIME_DIR "${CMAKE_BINARY_DIR}/runtime")
file(CONFIGURE OUTPUT "${GANTRY_RUNTIME_DIR}/NOTICE" CONTENT [[
libstdc++ and libgcc are part of GCC, whose source code is at https://gcc.gnu.org/releases.html.
Version: @CMAKE_CXX_COMPILER_VERSION@
Licence: GPL-3.0-or-later with the GCC Runtime Library Exception 3.1, https://www.gnu.org/licenses/gcc-exception-3.1.html.
]])
foreach(library IN ITEMS libgcc_s.so.1 libstdc++.so.6)
  execute_process(COMMAND "${CMAKE_CXX_COMPILER}" ${GANTRY_GCC_OPTION} -print-file-name=${library}
                  OUTPUT_VARIABLE path OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  # A running program may have mapped the earlier copy, so it must not be overwritten in place.
  file(REMOVE "${GANTRY_RUNTIME_DIR}/${library}")
  execute_process(COMMAND "${CMAKE_STRIP}" -o "${GANTRY_RUNTIME_DIR}/${library}" "${path}" COMMAND_ERROR_IS_FATAL ANY)
endforeach()
# Tests and builds with sanitizers use the libraries in the compiler's folder.
cmake_path(GET path PARENT_PATH CMAKE_BUILD_RPATH)

function(gantry_install product)
  if(GANTRY_SANITIZE)
    return()
  endif()
  # The build tree has the installed layout. CMake would pad a run path that it must rewrite with an empty entry, and the
  # loader would then search the working directory.
  set_target_properties(${product} PROPERTIES INSTALL_RPATH "$ORIGIN/../lib/${product}" BUILD_WITH_INSTALL_RPATH ON)
  file(MAKE_DIRECTORY "${CMAKE_BINARY_DIR}/lib")
  file(CREATE_LINK ../runtime "${CMAKE_BINARY_DIR}/lib/${product}" SYMBOLIC)
  install(TARGETS ${product} RUNTIME COMPONENT ${product})
  install(DIRECTORY "${GANTRY_RUNTIME_DIR}/" DESTINATION lib/${product} COMPONENT ${product})
endfunction()
