/** Keeps the Service of each bridge, checks its destination, and records the boards that may get it. */

import { ApiError } from "#api/api-error.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import { listOrderedBoards } from "#capabilities/board-jobs/contract/board-job-status.ts";
import { done, type Outcome } from "#client/controller.ts";
import { defineController, watch } from "#client/define-controller.ts";
import type { Change } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import type { ControllerExtension, LeaderContext } from "#controllers/controller-extension.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { formatBridgeId } from "../contract/bridge-order.ts";
import { type MqttBridge, mqttBridgeResource } from "../contract/mqtt-bridge.ts";
import { byNamespace, openBridgeSources } from "./bridge-sources.ts";
import { selectRunnableBridges } from "./namespace-limit.ts";
import { planBridgeService, planBridgeStatus } from "./plan.ts";
import { checkDestination } from "./reach/plan.ts";

/** One reconcile covers the changes of this time, because pods and Nodes change often. */
const gatherMs = 200;
/** The time until a refused Service is tried again; a quota may have been raised by then. */
const refusalRetryMs = 30_000;

export function bridgesLeader(context: LeaderContext): ControllerExtension {
  const { client, informers, clock, podCidr } = context;
  const sources = openBridgeSources(informers);
  const { bridges, jobs, namespaces, nodes, pods, policies, secrets, services, standbys } = sources;
  const podsIn = pods.cache.indexBy(byNamespace);
  const jobsIn = jobs.cache.indexBy(byNamespace);
  const standbysIn = standbys.cache.indexBy(byNamespace);
  const statusWriter = new StatusWriter(context, mqttBridgeResource);

  /** Creates or repairs the Service. Returns the reason if a quota or an admission policy refuses that. */
  async function writeService(service: Service, signal: AbortSignal): Promise<string | undefined> {
    try {
      const isNew = service.metadata.uid === undefined;
      const written = await client[isNew ? "create" : "update"](serviceResource, service, signal);
      await services.whenCaughtUp(written.metadata.resourceVersion, signal);
      return undefined;
    } catch (error) {
      if (error instanceof ApiError && ["Forbidden", "Invalid"].includes(error.reason)) return error.message;
      throw error;
    }
  }

  function listBoards(namespace: string): readonly string[] {
    const ofPods = podsIn.get(namespace).flatMap((pod) => (isPodFinished(pod) ? [] : (pod.spec.nodeName ?? [])));
    const ofStandbys = standbysIn.get(namespace).flatMap(({ spec }) => spec.standby ?? []);
    const ofJobs = jobsIn.get(namespace).flatMap(({ status }) => listOrderedBoards(status));
    return Array.from(new Set([...ofPods, ...ofStandbys, ...ofJobs]));
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const bridge = bridges.cache.get(key);
    if (bridge === undefined || bridge.metadata.deletionTimestamp !== undefined) return done;
    const { namespace = "" } = bridge.metadata;
    const { secretName } = bridge.spec;
    const wanted = planBridgeService(bridge, services.cache.get(key));
    const serviceRefusal = wanted && (await writeService(wanted, signal));
    const status = planBridgeStatus(bridge, {
      id: formatBridgeId(namespace, bridge.metadata.name, namespaces.cache.get(namespace)?.metadata.uid ?? ""),
      service: services.cache.get(key),
      serviceRefusal,
      destination: checkDestination(bridge, {
        services: Array.from(services.cache.values()),
        podCidr,
        podsIn: (name) => podsIn.get(name),
        policiesIn: (name) => sources.policiesIn.get(name),
        labelsOf: (name) => namespaces.cache.get(name)?.metadata.labels,
      }),
      isSecretMissing: secretName !== undefined && secrets.cache.get(`${namespace}/${secretName}`) === undefined,
      isSurplus: !selectRunnableBridges(sources.bridgesIn.get(namespace)).some((each) => objectKey(each) === key),
      boards: listBoards(namespace),
      findNode: (name) => nodes.cache.get(name),
      now: formatTime(clock.now()),
    });
    return statusWriter.write(bridge, status, serviceRefusal === undefined ? undefined : refusalRetryMs, signal);
  }

  const allKeys = () => Array.from(bridges.cache.values(), objectKey);
  const keysNear = ({ object }: Change<ApiObject>) =>
    Array.from(bridges.cache.values())
      .filter((bridge) => dependsOnNamespace(bridge, object.metadata.namespace))
      .map(objectKey);
  const controller = defineController(context, {
    name: "mqtt-bridge",
    for: mqttBridgeResource,
    watches: [
      watch(bridges, (change) => (change.type === "updated" ? [] : keysNear(change))),
      watch(services, allKeys),
      watch(policies, keysNear),
      watch(namespaces, allKeys, gatherMs),
      watch(nodes, allKeys, gatherMs),
      watch(pods, keysNear, gatherMs),
      watch(secrets, keysNear, gatherMs),
      watch(jobs, keysNear, gatherMs),
      watch(standbys, keysNear, gatherMs),
    ],
    reconcile,
  });
  return { controllers: [controller] };
}

/** Whether this is the namespace of the bridge, or of its destination. */
function dependsOnNamespace({ metadata, status }: MqttBridge, namespace: string | undefined): boolean {
  return metadata.namespace === namespace || status.destination?.service?.startsWith(`${namespace}/`) === true;
}
