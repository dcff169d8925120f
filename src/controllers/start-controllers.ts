/** Creates the leader's controllers and runs them on shared informers. */

import type { KindTable } from "../api/kind-table.ts";
import type { Secret } from "../api/kinds/secret.ts";
import { runtimeTimeZone, type TimeZones } from "../api/rules/cron-job/time-zone.ts";
import { defaultServiceRange, type ServiceRange } from "../api/services/service-range.ts";
import { imageVolumesController } from "../capabilities/compose/leader/image-volumes/reconcile.ts";
import { deviceController } from "../capabilities/devices/leader/reconcile.ts";
import { imagePinController } from "../capabilities/images/leader/image-pin/reconcile.ts";
import { loadedImageController } from "../capabilities/images/leader/loaded-image/reconcile.ts";
import { ingressAddressController } from "../capabilities/ingress/leader/address/reconcile.ts";
import type { CertificateAuthority } from "../capabilities/ingress/leader/certificates/certificate-authority.ts";
import { ingressCertificatesController } from "../capabilities/ingress/leader/certificates/reconcile.ts";
import { ingressController } from "../capabilities/ingress/leader/status/reconcile.ts";
import { clusterDnsController } from "../capabilities/names/leader/reconcile.ts";
import { RolloutGates } from "../capabilities/rollouts/leader/stages/gates.ts";
import { type LastLines, rolloutControllers } from "../capabilities/rollouts/leader/stages/reconcile.ts";
import { restartHolds } from "../capabilities/rollouts/leader/stages/restart-holds.ts";
import { valuesRestartController } from "../capabilities/rollouts/leader/values/restart/reconcile.ts";
import { variantController } from "../capabilities/rollouts/leader/values/variant/reconcile.ts";
import { claimsController } from "../capabilities/volumes/leader/claims/claims-reconcile.ts";
import { ephemeralClaimsController } from "../capabilities/volumes/leader/claims/ephemeral-reconcile.ts";
import { volumesController } from "../capabilities/volumes/leader/claims/volumes-reconcile.ts";
import { volumeCopiesController } from "../capabilities/volumes/leader/copies/reconcile.ts";
import { volumeDataController } from "../capabilities/volumes/leader/data/reconcile.ts";
import type { Controller } from "../client/controller.ts";
import type { ControllerContext } from "../client/controller-context.ts";
import { apiServiceController } from "./api-service/reconcile.ts";
import { clusterRoleAggregationController } from "./cluster-role-aggregation/reconcile.ts";
import { cronJobController } from "./cron-job/reconcile.ts";
import { customResourceDefinitionController } from "./custom-resource-definition/reconcile.ts";
import { daemonSetController } from "./daemon-set/reconcile.ts";
import { deploymentController } from "./deployment/reconcile.ts";
import { disruptionController } from "./disruption/reconcile.ts";
import { endpointSliceController } from "./endpoint-slice/reconcile.ts";
import { endpointSliceMirroringController } from "./endpoint-slice-mirroring/reconcile.ts";
import { endpointsController } from "./endpoints/reconcile.ts";
import { garbageCollectorController } from "./garbage-collector/reconcile.ts";
import { horizontalPodAutoscalerController } from "./horizontal-pod-autoscaler/reconcile.ts";
import { jobController } from "./job/reconcile.ts";
import { jobOrphansController } from "./job/release-pods.ts";
import { type ApiServersSource, kubernetesServiceController } from "./kubernetes-service/reconcile.ts";
import { namespaceController } from "./namespace/reconcile.ts";
import { nodeIpamController } from "./node-ipam/reconcile.ts";
import { nodeLifecycleController, type PresenceSource } from "./node-lifecycle/reconcile.ts";
import { podGcController } from "./pod-gc/reconcile.ts";
import { replicaSetController, replicationControllerController } from "./replica-set/reconcile.ts";
import { resourceQuotaController } from "./resource-quota/reconcile.ts";
import { serviceAccountController } from "./service-account/reconcile.ts";
import { serviceLoadBalancerController } from "./service-load-balancer/reconcile.ts";
import { statefulSetController } from "./stateful-set/reconcile.ts";
import { taintEvictionController } from "./taint-eviction/reconcile.ts";
import { tokenSecretController } from "./token-secret/reconcile.ts";
import { ttlAfterFinishedController } from "./ttl-after-finished/reconcile.ts";

/** Facts that the controllers need and that no API object holds. */
export interface FleetFacts {
  readonly kinds: KindTable;
  readonly presence: PresenceSource;
  /** `10.42.0.0/16` */
  readonly podCidr: string;
  /** `defaultServiceRange` unless given. */
  readonly serviceRange?: ServiceRange;
  /** Ports that boards do not forward to Services at their own addresses. */
  readonly keptPorts?: readonly number[];
  /** The certificate by which pods verify the API server. */
  readonly caPem: string;
  /** The voters, which are the endpoints of the `kubernetes` Service. */
  readonly apiServers: ApiServersSource;
  /** The time that schedules go by; undefined while it may be wrong. */
  readonly timeMs: () => number | undefined;
  /** The zones of schedules; the runtime's unless given. */
  readonly timeZones?: TimeZones;
  /** Reads the logs of failed versions; none are read unless given. */
  readonly lastLines?: LastLines;
  /** Why browsers do not trust a Secret's certificate for these hosts; undefined if they may. */
  readonly certificateFault: (secret: Secret, hosts: readonly string[]) => string | undefined;
  /** In hex digits. */
  readonly sha256: (text: string) => string;
  /** Orders the certificates of Ingresses. */
  readonly certificateAuthority: CertificateAuthority;
}

/**
 * Creates all controllers. Each requests its informers from the context, so this must happen before the informers run.
 */
export function makeControllers(context: ControllerContext, facts: FleetFacts): readonly Controller[] {
  const { presence, podCidr, serviceRange = defaultServiceRange, caPem, apiServers, timeMs } = facts;
  const { timeZones = runtimeTimeZone, lastLines = async () => undefined } = facts;
  const gates = new RolloutGates(context, { timeMs, timeZones });
  return [
    daemonSetController(context, gates),
    deploymentController(context, gates),
    statefulSetController(context, gates),
    ...rolloutControllers(context, gates, lastLines),
    replicaSetController(context, gates),
    replicationControllerController(context),
    cronJobController(context, timeMs, timeZones),
    jobController(context),
    jobOrphansController(context),
    ttlAfterFinishedController(context),
    horizontalPodAutoscalerController(context),
    nodeIpamController(context, podCidr),
    nodeLifecycleController(context, presence),
    taintEvictionController(context),
    deviceController(context),
    podGcController(context),
    disruptionController(context),
    garbageCollectorController(context, facts.kinds),
    namespaceController(context, facts.kinds),
    customResourceDefinitionController(context),
    apiServiceController(context, caPem, facts.kinds),
    clusterRoleAggregationController(context),
    serviceAccountController(context, caPem),
    tokenSecretController(context, caPem),
    resourceQuotaController(context, facts.kinds),
    kubernetesServiceController(context, apiServers, serviceRange.apiAddress),
    clusterDnsController(context, serviceRange.dnsAddress),
    endpointSliceController(context),
    endpointsController(context),
    endpointSliceMirroringController(context),
    serviceLoadBalancerController(context, facts.keptPorts),
    ingressController(context, facts.certificateFault),
    ingressAddressController(context),
    ingressCertificatesController(context, facts.certificateAuthority, timeMs),
    ephemeralClaimsController(context),
    imageVolumesController(context),
    claimsController(context),
    volumesController(context),
    volumeDataController(context),
    volumeCopiesController(context),
    loadedImageController(context),
    imagePinController(context),
    variantController(context),
    valuesRestartController(context, facts.sha256, restartHolds(context, gates)),
  ];
}

/**
 * Runs `controllers` until the signal aborts and all have stopped. They start once every informer has a complete list.
 * Rejects only on a bug: then the process must end.
 */
export async function runControllers(
  context: ControllerContext,
  controllers: readonly Controller[],
  signal: AbortSignal,
): Promise<void> {
  const following = context.informers.run(signal);
  try {
    await context.informers.whenSynced(signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  await Promise.all([following, ...controllers.map((controller) => controller.run(signal))]);
}
