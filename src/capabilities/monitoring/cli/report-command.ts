/**
 * `bramble report`: writes one archive for a bug report. It takes only selected fields of objects: no variables,
 * arguments, annotations, data or pod logs. A part that cannot be read is named, and the rest is still written.
 */

import type { Command } from "commander";
import { eventResource } from "#api/kinds/event.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { publicEventMessage, publicStateMessage } from "#api/rules/pod-output.ts";
import { defaultPorts } from "#api/services/kept-ports.ts";
import {
  type AdministratorFiles,
  type CliActions,
  type CliContext,
  defaultPodCidr,
  type FleetConnection,
} from "#cli/cli-actions.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { ApiClient } from "#client/api-client.ts";
import { successBody } from "#client/reply.ts";
import { messageOf } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import type { BoardHardware } from "#protocol/board-hardware.ts";
import { votersPath } from "#protocol/operations-exchange.ts";
import { withoutLogLines } from "#protocol/telemetry/news.ts";
import { overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import { fetchBoardHardware } from "./hardware-command.ts";
import type { MonitoringActions } from "./monitoring-actions.ts";
import { createSecretRedactor } from "./without-secrets.ts";

/** The functions that read the report's files, by file name. */
type Parts = Readonly<Record<string, () => unknown>>;

/** How many boards are asked for their hardware. Each starts a process to read it. */
const hardwareBoardsMax = 20;
const partsAtOnce = 4;

export function addReportCommand(program: Command, actions: CliActions & MonitoringActions, io: CliContext): void {
  addConnectionOptions(
    program.command("report").description("write an archive to attach to a bug report, without secrets"),
  )
    .argument("[file]", "a new file; by default bramble-report-TIME.tar.gz")
    .action((file: string | undefined, flags: AdministratorFiles) => writeReport(actions, file, flags, io));
}

async function writeReport(
  actions: CliActions & MonitoringActions,
  file: string | undefined,
  files: AdministratorFiles,
  io: CliContext,
): Promise<void> {
  const time = formatTime(io.nowMs());
  const folder = `bramble-report-${time.replace(/[-:]/g, "")}`;
  const gaps: string[] = [];
  const readOrNoteMissing = <T>(what: string, read: () => Promise<T>) =>
    read().catch((thrown: unknown) => void gaps.push(`${what}: ${messageOf(thrown)}`));
  const fleet = await readOrNoteMissing("the fleet", async () => listFleetFiles(await actions.connect(files)));
  const texts = new Map<string, string>();
  await inParallel(
    Object.entries({ ...listLocalFiles(actions, files), ...fleet?.parts }),
    partsAtOnce,
    async ([name, read]) => {
      const value = await readOrNoteMissing(name, async () => read());
      if (value !== undefined)
        texts.set(name, typeof value === "string" ? value : `${JSON.stringify(value, null, 2)}\n`);
    },
  );
  const missing = gaps
    .sort()
    .map((gap) => `missing: ${gap}\n`)
    .join("");
  texts.set("about.txt", `bramble ${io.version}\nwritten ${time}\n${missing}`);
  const withoutSecrets = createSecretRedactor(fleet?.secrets ?? []);
  const path = file ?? `${folder}.tar.gz`;
  await actions.writeArchive(
    path,
    new Map([...texts.keys()].sort().map((name) => [`${folder}/${name}`, withoutSecrets(texts.get(name) ?? "")])),
  );
  io.err(withoutSecrets(missing));
  io.out(
    `${path} is written. It has no secrets, but the names and addresses of boards and applications: read it before you publish it.\n`,
  );
}

function listLocalFiles(actions: CliActions & MonitoringActions, { dataDir }: AdministratorFiles): Parts {
  return {
    "this-board/hardware.json": async () => withoutNetworkNames(await actions.hardware()),
    "this-board/health.json": async () =>
      (await actions.ownHealth(dataDir)) ?? Promise.reject(new Error("bramble does not run here")),
    "this-board/doctor.json": () =>
      actions.examine({ dataDir, ports: defaultPorts, podCidr: defaultPodCidr, fix: false }, () => {}),
    "this-board/bramble.log": () => actions.journal(),
  };
}

/** Prepares the fleet's part of the report. Fails if the user may not read Secrets, which redaction needs. */
async function listFleetFiles(
  fleet: FleetConnection,
): Promise<{ readonly parts: Parts; readonly secrets: readonly string[] }> {
  const client = new ApiClient(fleet.api);
  // Read this voter's local state, so that the report also works without a leader.
  const own = { resourceVersion: "0" };
  const get = async (path: string) => successBody(await fleet.api.request({ method: "GET", path }));
  const [secrets, { items: nodes }] = await Promise.all([
    client.list(secretResource, own),
    client.list(nodeResource, own),
  ]);
  const ready = nodes.filter(({ status }) => isConditionTrue(status.conditions, "Ready")).slice(0, hardwareBoardsMax);
  const parts: Parts = {
    "fleet/version.json": () => get("/version"),
    "fleet/voters.json": () => get(votersPath),
    "fleet/applications-and-problems.json": async () => {
      // A report is given to strangers, so it does not rely on the voter to leave out log lines.
      const overview = overviewSchema.parse(await get(overviewPath));
      return { ...overview, attention: overview.attention.map(withoutLogLines) };
    },
    "fleet/boards.json": () =>
      nodes.map(({ metadata: { name, labels }, spec, status: { images: _, ...status } }) => ({
        name,
        labels,
        spec,
        status,
      })),
    "fleet/pods.json": async () =>
      (await client.list(podResource, own)).items.map(({ metadata: { namespace, name }, spec, status }) => {
        const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
        const states = containers.map(({ name, image, restartCount, state, lastState }) => {
          const { reason, exitCode } = state.terminated ?? lastState.terminated ?? {};
          const waiting = state.waiting && { reason: state.waiting.reason, message: publicStateMessage(state) };
          return { name, image, restartCount, waiting, lastEnd: reason && { reason, exitCode } };
        });
        return {
          namespace,
          name,
          board: spec.nodeName,
          phase: status.phase,
          conditions: status.conditions,
          containers: states,
        };
      }),
    "fleet/events.json": async () =>
      (await client.list(eventResource, own)).items.map(({ involvedObject: { kind, namespace, name }, ...event }) => {
        const { lastTimestamp, eventTime, type, reason, count } = event;
        const message = publicEventMessage(event);
        return { time: lastTimestamp ?? eventTime, type, reason, count, kind, namespace, name, message };
      }),
    ...Object.fromEntries(
      ready.map(({ metadata: { name } }) => [
        `fleet/hardware/${name}.json`,
        async () => withoutNetworkNames(await fetchBoardHardware(fleet, name)),
      ]),
    ),
  };
  // Skip names such as `default` or `bramble`, which appear all over a report.
  const values = secrets.items.flatMap(({ data = {} }) =>
    Object.entries(data).filter(([key]) => !/^(namespace|user(name)?)$/.test(key)),
  );
  return { parts, secrets: values.map(([, value]) => Buffer.from(value, "base64").toString()) };
}

/** Removes Wi-Fi network names, which can reveal where the owner lives. */
function withoutNetworkNames(hardware: BoardHardware): BoardHardware {
  return { ...hardware, wifi: hardware.wifi.map((connection) => ({ ...connection, network: "" })) };
}
