/** Decides when the containers of a guest run, and gives them the network of its host. */

import type { AgentContext } from "#agent/agent-context.ts";
import type { ContainerAdditions } from "#agent/pod/container-spec.ts";
import { label, type ObservedPod } from "#agent/pod/observed-pod.ts";
import type { ContainerVerdict, ContainerVerdicts } from "#agent/pod/plan.ts";
import type { ChangedMounts, StartingContainer } from "#agent/pod/pod-hooks.ts";
import { podDirectory } from "#agent/pod/pod-mounts.ts";
import { StepError } from "#agent/pod/step-error.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { hasStopOrder } from "#api/rules/container-order.ts";
import { appNameLabel, networkOfAnnotation } from "../contract/annotations.ts";
import { readMembership } from "../contract/networks.ts";

/** The state of the board's pods, by uid. */
export interface Sandboxes {
  /** The id of each pod's running sandbox. */
  readonly running: Map<string, string>;
  readonly ready: Set<string>;
}

/** Finds the host. The pod's annotation gives no right: only the API server's grant on the pod's Service counts. */
function findHost({ metadata }: Pod, { running, ready }: Sandboxes, context: AgentContext) {
  const services = Array.from(context.services());
  const own = services.find(
    ({ namespace, name }) => namespace === metadata.namespace && name === metadata.labels?.[appNameLabel],
  );
  const { networkOf, containerIn } = (own && readMembership(own)) ?? {};
  if (networkOf === undefined) return undefined;
  const addresses = services
    .filter((service) => service.namespace === containerIn && readMembership(service)?.containers?.includes(networkOf))
    .flatMap(({ endpoints }) => endpoints.flatMap(({ address, terminating }) => (terminating ? [] : address)));
  for (const [uid, sandbox] of running) {
    const pod = context.slice().pods.get(uid);
    if (pod === undefined || pod.metadata.namespace !== containerIn) continue;
    const isStopped = hasStopOrder(pod);
    if (addresses.includes(context.addresses.addressOf(uid) ?? ""))
      return { uid, sandbox, isStopped, isReady: ready.has(uid) && !isStopped };
  }
  return undefined;
}

function describeWait({ metadata }: Pod): StepError {
  const name = metadata.annotations?.[networkOfAnnotation]?.slice(0, 63);
  const message = `the container ${name}, whose network this one uses, is not ready on this board: look at its pod`;
  return new StepError("NetworkNotReady", message, { isPassing: true });
}

/** Containers start only while the host is ready, so that none runs before a VPN's tunnel. They stop with it, and follow a new host. */
export function judgeGuest(
  pod: Pod,
  observed: ObservedPod,
  sandboxes: Sandboxes,
  context: AgentContext,
): ContainerVerdicts {
  const host = findHost(pod, sandboxes, context);
  return new Map(
    pod.spec.containers.flatMap(({ name }): [string, ContainerVerdict][] => {
      const newest = observed.containers.find((container) => container.name === name);
      const hasFormerHost =
        host !== undefined && newest !== undefined && newest.labels[label.networkSandbox] !== host.sandbox;
      if (newest?.state === "running") {
        const message = host?.isStopped
          ? `Container ${name} stops, because the service whose network it uses is stopped`
          : `Container ${name} restarts, because the pod whose network it uses was replaced`;
        const graceSeconds = pod.spec.terminationGracePeriodSeconds;
        return hasFormerHost || host?.isStopped ? [[name, { type: "stop", message, graceSeconds }]] : [];
      }
      if (host?.isReady !== true) return [[name, { type: "wait", problem: describeWait(pod).problem }]];
      return hasFormerHost ? [[name, { type: "startAtOnce" }]] : [];
    }),
  );
}

function requireHost({ pod, context }: StartingContainer<AgentContext>, sandboxes: Sandboxes) {
  const host = findHost(pod, sandboxes, context);
  if (host?.isReady !== true) throw describeWait(pod);
  return host;
}

/** Mounts the host's resolver settings, as Docker does: a VPN's container changes them to keep queries in its tunnel. */
export function mountHostFiles(start: StartingContainer<AgentContext>, sandboxes: Sandboxes): ChangedMounts {
  const { container, context } = start;
  const directory = podDirectory(requireHost(start, sandboxes).uid, context);
  const mounts = ["resolv.conf", "hosts"]
    .map((file) => ({ source: `${directory}/${file}`, target: `/etc/${file}`, readOnly: false }))
    .filter(({ target }) => !container.volumeMounts?.some(({ mountPath }) => mountPath === target));
  return { container, mounts };
}

export function joinHostNetwork(start: StartingContainer<AgentContext>, sandboxes: Sandboxes): ContainerAdditions {
  const { sandbox } = requireHost(start, sandboxes);
  return { changeSpec: (spec) => ({ ...spec, network: { sandbox } }), labels: { [label.networkSandbox]: sandbox } };
}
