// SPDX-License-Identifier: Apache-2.0
#include <array>

#include "errors/entries/sections.h"

namespace gantry::errors {
namespace {

constexpr auto kRows = std::to_array<Entry>({
    {Cause::kSpecRefused, "The resource's spec cannot be applied",
     "The spec would remove something, such as queues, or a broker, the chart or Kubernetes "
     "rejects one of its values.",
     "Correct the spec as the message says.", "reference/resources.md#conditions"},
    {Cause::kNameTaken, "Another resource uses the name",
     "Two resources describe the same topic, group or user, or a KEDA object with this name has "
     "another owner.",
     "Delete or rename the resource that reports the error, and keep the owner: deleting the owner "
     "can delete the topic, group or user. Delete a KEDA object only if nothing uses it.",
     "reference/resources.md#conditions"},
    {Cause::kAmbiguousCluster, "No cluster serves the resource",
     "Its namespace has several Gantry releases or none, or the cluster that it names does not "
     "serve it.",
     "Set spec.cluster, or the cluster's allowedNamespaces, as the message says.",
     "reference/resources.md#conditions"},
    {Cause::kChangedByHand, "The operator reverted a change",
     "A topic, group or user on a broker, or an object of a managed cluster, had drifted from its "
     "resource.",
     "Change the resource instead, or annotate it with gantry.dev/paused.",
     "operations/operator.md"},
    {Cause::kKubernetesRefuses, "A Kubernetes API request failed",
     "The API server is unreachable, the service account lacks a permission, or an object is in an "
     "unexpected state.",
     "Read the API server's response in the message. If you manage Roles yourself, compare them "
     "with the chart's.",
     "reference/sidecar.md#requirements"},
    {Cause::kNoKeda, "KEDA is not installed",
     "Autoscaling uses a ScaledObject, and the cluster does not know that kind.",
     "Install KEDA. The operator detects it without a restart.",
     "operations/operator.md#autoscale-consumers"},
    {Cause::kCannotScale, "The consumer group cannot be autoscaled",
     "The group uses broadcasting mode, its topic is missing, or KEDA rejects the ScaledObject.",
     "Use CLUSTERING mode, and check that the group's topics and scale target exist.",
     "reference/resources.md#conditions"},
    {Cause::kMessagesLeft, "A broker set being removed is not yet drained",
     "It holds unconsumed messages, pending timer messages or open transactions, or producers may "
     "still send to it.",
     "Let the consumers finish, or discard the remaining messages permanently with the chart "
     "value broker.dropSets.",
     "operations/kubernetes.md#remove-broker-sets"},
    {Cause::kPodWaits, "A pod is waiting to stop", "Its broker set currently needs this member.",
     "Restore the listed members. Do not force-delete the pod.", "reference/chart.md#restarts"},
    {Cause::kNoExternalAddress, "The broker has no external address",
     "Its Service has no load balancer yet, its node lacks the selected address type, or the VIP "
     "channel's node port is taken.",
     "Inspect the Service with kubectl describe, and check the chart values external.type, "
     "external.nodeAddress and external.nodePorts.",
     "operations/kubernetes.md#external-access"},
});

}  // namespace

Section kubernetes_section() { return {"Kubernetes", kRows}; }

}  // namespace gantry::errors
