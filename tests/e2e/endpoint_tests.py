# SPDX-License-Identifier: Apache-2.0
"""A node learns late that a pod terminates. Until then, its Services send new connections to that pod."""

import socket
import time

from fault_tests import follower, namespaced, scene, wait_until_well
from harness import cluster, outside, release
from harness.load import until
from member_tests import kubectl_replicas, until_members_are_pods
from suite import expect, test

# The Service, its port, and by how many seconds the node is late. That is less than the pods' default delay.
TARGETS = {"broker": ("grpc", 8081, 8), "namesrv": ("namesrv", 9876, 4)}


def uids(component):
    return {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in release.pods(component)}


def stop_unnoticed(component, pods, *command):
    """Runs the kubectl command that ends these pods, and connects to their Service while kube-proxy is stopped."""
    outside.require_own_node()
    scene.end()
    service, port, seconds = TARGETS[component]
    address = release.get("service", f"{release.NAME}-gantry-{service}")["spec"]["clusterIP"], port
    old, accepted, refused = {uids(component)[pod] for pod in pods}, 0, []
    with cluster.standing_still("kube-proxy"):
        end = time.monotonic() + seconds
        namespaced(*command)
        while time.monotonic() < end:
            try:
                socket.create_connection(address, timeout=1).close()
                accepted += 1
            except OSError as error:
                if time.monotonic() < end and not isinstance(error, TimeoutError):
                    refused.append(error)
            time.sleep(0.02)
    until("the pods to end", lambda: not old & set(uids(component).values()))
    return accepted, refused


def expect_none_refused(*outcomes):
    for accepted, refused in outcomes:
        expect(accepted and not refused, f"{accepted} connections were accepted, and {len(refused)} refused: {refused[:1]}")


def delete_unnoticed(component, pod):
    return stop_unnoticed(component, [pod], "delete", "pod", pod, "--wait=false")


@test("endpoints.a-follower-outlasts-its-endpoint")
def a_follower():
    outcome = delete_unnoticed("broker", follower())
    wait_until_well()
    expect_none_refused(outcome)


@test("endpoints.a-name-server-outlasts-its-endpoint")
def a_name_server():
    outcome = delete_unnoticed("namesrv", f"{release.NAME}-gantry-namesrv-0")
    wait_until_well()
    expect_none_refused(outcome)


@test("endpoints.a-removed-set-outlasts-its-endpoints")
def a_removed_set():
    outcome = stop_unnoticed("broker", release.members(), "delete", "statefulset", release.SET, "--wait=false")
    release.helm("upgrade", release.NAME, release.CHART, *release.settings)
    wait_until_well()
    expect_none_refused(outcome)


@test("endpoints.surplus-members-and-the-only-member-outlast-their-endpoints")
def fewer_members():
    first, *surplus = release.members()
    try:
        scaled_in = stop_unnoticed("broker", surplus, "scale", "statefulset", release.SET, "--replicas=1")
        release.BROKERS = 1
        until_members_are_pods()
        restarted = delete_unnoticed("broker", first)
        wait_until_well()
    finally:
        kubectl_replicas(3)
        release.BROKERS = 3
        until_members_are_pods()
    expect_none_refused(scaled_in, restarted)
