/** Rewrites the pods that a demo's agent sees, so that it opens no socket for them, and no file outside its directory. */
import type { AgentExtension } from "#agent/extension.ts";
import type { Container } from "#api/kinds/container.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { Probe } from "#api/kinds/probe.ts";
import {
  copyAnnotation,
  fileAccessKey,
  fillAnnotation,
  tmpfsOptionsKey,
} from "#capabilities/compose/contract/annotations.ts";
import { imageVolumesAnnotation } from "#capabilities/compose/contract/image-volumes.ts";
import { memoize } from "#lib/memoize.ts";

/** The command of a container that ends by itself. */
export const endingCommand = "true";

const fileAnnotations = [copyAnnotation, fileAccessKey, fillAnnotation, imageVolumesAnnotation, tmpfsOptionsKey];

/** Keeps only the claims among a pod's volumes, unmounted. Probes pass, and hooks do nothing. */
const simulatePod = memoize(({ metadata, spec, ...pod }: Pod): Pod => {
  const { fsGroup: _, ...securityContext } = spec.securityContext;
  const annotations = Object.entries(metadata.annotations ?? {}).filter(([key]) => !fileAnnotations.includes(key));
  const { initContainers, ephemeralContainers } = spec;
  return {
    ...pod,
    metadata: { ...metadata, annotations: Object.fromEntries(annotations) },
    spec: {
      ...spec,
      securityContext,
      volumes: (spec.volumes ?? []).filter(
        (volume) => (volume.persistentVolumeClaim ?? volume.ephemeral) !== undefined,
      ),
      containers: spec.containers.map((each) => simulateContainer(each, spec.restartPolicy !== "Always")),
      ...(initContainers && {
        initContainers: initContainers.map((each) => simulateContainer(each, each.restartPolicy !== "Always")),
      }),
      ...(ephemeralContainers && {
        ephemeralContainers: ephemeralContainers.map((each) => ({ ...each, volumeMounts: [], volumeDevices: [] })),
      }),
    },
  };
});

function simulateContainer({ lifecycle: _, ...container }: Container, ends: boolean): Container {
  const { livenessProbe, readinessProbe, startupProbe } = container;
  return {
    ...container,
    volumeMounts: [],
    volumeDevices: [],
    ...(ends && { command: [endingCommand], args: [] }),
    ...(livenessProbe && { livenessProbe: simulateProbe(livenessProbe) }),
    ...(readinessProbe && { readinessProbe: simulateProbe(readinessProbe) }),
    ...(startupProbe && { startupProbe: simulateProbe(startupProbe) }),
  };
}

function simulateProbe({ httpGet: _http, tcpSocket: _tcp, grpc: _grpc, ...probe }: Probe): Probe {
  return { ...probe, exec: { command: [endingCommand] } };
}

/** Must be the agent's last extension, because others add pods. */
export const simulatedPodsExtension: AgentExtension = {
  adjustSlice: (view) => ({ ...view, pods: new Map(Array.from(view.pods, ([uid, pod]) => [uid, simulatePod(pod)])) }),
};
