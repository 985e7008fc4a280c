// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kSpecRefused, "The resource's spec cannot be carried out",
     "It would take something away, such as queues, or a broker refuses one of its values.",
     "Correct the spec as the message says.", "operations/operator.md#conditions"},
    {Cause::kNameTaken, "Another resource has the name",
     "Two resources describe the same topic, group or user, or an object of KEDA with this name "
     "belongs to somebody else.",
     "Delete or rename one of the two.", "operations/operator.md#conditions"},
    {Cause::kAmbiguousCluster, "The resource does not name its cluster",
     "The namespace has several releases of Gantry.",
     "Set spec.cluster to one of the names in the message.", "operations/operator.md#conditions"},
    {Cause::kChangedByHand, "The operator has undone a change",
     "A topic, group or user at a broker no longer matched its resource.",
     "Change the resource instead, or give it the annotation gantry.dev/paused.",
     "operations/operator.md"},
    {Cause::kKubernetesRefuses, "A request to Kubernetes has failed",
     "The API server is away, the service account lacks a right, or an object is not as expected.",
     "Read the API server's answer in the message. If you manage Roles yourself, compare them with "
     "those of the chart.",
     "operations/sidecar.md#what-it-needs"},
    {Cause::kNoKeda, "KEDA is not installed",
     "Consumers scale through a ScaledObject, and the cluster does not know that kind.",
     "Install KEDA. The operator notices it without a restart.",
     "operations/operator.md#autoscale-your-consumers-in-five-minutes"},
    {Cause::kCannotScale, "The group cannot be scaled",
     "It consumes by broadcasting, its topic is missing, or KEDA refuses the ScaledObject.",
     "Let the group consume in the mode CLUSTERING, and check that its topics and its target "
     "exist.",
     "operations/operator.md#conditions"},
    {Cause::kMessagesLeft, "A broker set that is to go still has messages",
     "Some group has not consumed them, or they wait for a timer or a transaction.",
     "Let the consumers finish. The chart's value broker.dropSets gives up what is left.",
     "operations/kubernetes.md#fewer-broker-sets"},
    {Cause::kPodWaits, "A pod waits before it stops",
     "Its broker set cannot spare it at the moment.",
     "Bring back the members that the message names. Do not delete the pod by force.",
     "operations/kubernetes.md#restarts"},
    {Cause::kNoExternalAddress, "The broker has no address for clients outside",
     "Its Service has no load balancer yet, its node lacks the chosen type of address, or the node "
     "port for the VIP channel is taken.",
     "Look at the Service with kubectl describe, and check the chart's values external.type, "
     "external.nodeAddress and external.nodePorts.",
     "operations/kubernetes.md#from-outside-of-the-cluster"},
});

}  // namespace

Section kubernetes_section() { return {"Kubernetes", kRows}; }

}  // namespace gantry::errors
