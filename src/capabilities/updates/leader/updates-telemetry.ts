/** Adds newer images to the topic of their workload, and reports failing looks and data that needs a person. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { parseTime } from "#api/meta/time.ts";
import { readImageTag } from "#api/rules/images/template-images.ts";
import { rollbackWarnings } from "#capabilities/rollouts/contract/annotations.ts";
import { rolloutStateName } from "#capabilities/rollouts/contract/rollout-state-name.ts";
import { isFailingVerdict } from "#protocol/telemetry/verdict.ts";
import type { ContainerUpdateTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { namespacedName } from "#telemetry/topics/topic-of.ts";
import { type Application, formatApplication } from "#telemetry/verdicts/application.ts";
import {
  type ContainerUpdates,
  type DataStatus,
  imageUpdateKey,
  imageUpdateResource,
} from "../contract/image-update.ts";
import { describeNewerImage, isSwitchedOff } from "../contract/newer-image.ts";

/** A registry that is away for a weekend needs nobody's attention. */
const reportAfterMs = 3 * 86_400_000;

export const updatesTelemetry: TelemetryExtension = ({ follow }) => {
  const states = follow(imageUpdateResource, (state) => {
    const { kind = "", name = "" } = controllerOf(state) ?? {};
    // Users may patch the owner, and its name must not put arbitrary text into a topic.
    if (rolloutStateName(kind, name) !== state.metadata.name) return [];
    return [{ about: "workload", resource: `${kind.toLowerCase()}s`, ...namespacedName({ ...state.metadata, name }) }];
  });
  const findStatus = (workload: Pick<ApiObject, "kind" | "metadata">) => {
    const state = states.size === 0 ? undefined : states.get(imageUpdateKey(workload));
    return state === undefined || isSwitchedOff(state) ? undefined : state.status;
  };
  return {
    updates(workload) {
      const status = findStatus(workload);
      return status?.containers?.map((container) => buildTelemetry(container, status.problem ?? status.data?.undo));
    },
    findInApplication(found, application) {
      const { namespace, resource, kind, name } = application;
      found.add(
        `update-data.${namespace}.${resource}.${name}`,
        findDataProblem(application, findStatus(application)?.data),
      );
      const { problem, problemSince: since } = findStatus(application)?.containers?.find((each) => each.problem) ?? {};
      const sinceMs = parseTime(since ?? "");
      if (sinceMs === undefined) return;
      const command = `bramble image updates --check -n ${namespace}`;
      const title = `The fleet cannot look for newer images of ${formatApplication(application)}`;
      const advice = `${problem}. To try again now, run: ${command}`;
      const trouble = { severity: "warning", title, advice, command, kind, namespace, name, since } as const;
      found.addFrom(`updates.${namespace}.${resource}.${name}`, trouble, sinceMs + reportAfterMs);
    },
  };
};

function findDataProblem(application: Application, data: DataStatus = {}): Trouble | undefined {
  const { namespace, resource, kind, name, verdict, offline } = application;
  const about = { severity: "warning", kind, namespace, name, workload: { resource, name }, isPast: true } as const;
  // While the earlier version works with the present data, a return would only lose entries.
  if (data.undoCommand !== undefined && offline.length === 0 && isFailingVerdict(verdict)) {
    const title = `${formatApplication(application)} still has the data of an undone update`;
    return {
      ...about,
      title,
      advice: `Its earlier version may need its earlier data: ${data.undo}`,
      command: data.undoCommand,
    };
  }
  const { waits, command, undo } = data;
  if (command !== undefined) {
    const title = `An update of ${formatApplication(application)} cannot go on`;
    return { ...about, title, advice: `The update waits: ${waits}`, command };
  }
  // It ends with the alert of the undo. It has no command to run, because the application may need none.
  if (undo === undefined || rollbackWarnings(application).length === 0) return undefined;
  return {
    ...about,
    title: `Check the data of ${formatApplication(application)} after its undone update`,
    advice: `${undo.charAt(0).toUpperCase()}${undo.slice(1)}`,
  };
}

function buildTelemetry(status: ContainerUpdates, generalProblem: string | undefined): ContainerUpdateTelemetry {
  const { name, image = "", running = "", newer = [], note, problem = generalProblem } = status;
  const tag = readImageTag(image) ?? image;
  const latest = newer.find(({ state }) => state !== "Undone" && state !== "NoBuild");
  const installed = latest?.level === "digest" ? describeNewerImage({ ...latest, digest: running }) : tag;
  return {
    container: name,
    installed,
    latest: latest === undefined ? installed : describeNewerImage(latest),
    newer: newer.map(({ build: _build, lacks: _lacks, firstSeen: _firstSeen, ...shown }) => shown),
    note,
    problem,
  };
}
