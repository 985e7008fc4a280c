// SPDX-License-Identifier: Apache-2.0
// The parts of the catalogue, one per file.
#pragma once

#include "errors/catalogue.h"

namespace gantry::errors {

Section requests_section();
Section sending_section();
Section consuming_section();
Section cluster_section();
Section machine_section();
Section kubernetes_section();
Section tool_section();
Section general_section();

}  // namespace gantry::errors
