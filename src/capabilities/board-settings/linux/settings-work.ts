/** Connects the trial of settings to this board's slice, link and system. */
import { readFile } from "node:fs/promises";
import { networkInterfaces, uptime } from "node:os";
import type { OpenRestartQuestion } from "#capabilities/rollouts/contract/not-now-names.ts";
import { delay } from "#lib/clock.ts";
import { ignoreMissing } from "#lib/errors.ts";
import { type BoardPartContext, type RunningPart, startLoop } from "#platform/board/board-part.ts";
import { outwardAddresses } from "#platform/host/network/own-address.ts";
import { rebootSystem, restartProgram } from "#platform/host/restart-board.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { writeDurably } from "#platform/host/write-durably.ts";
import type { BoardPorts } from "../board/ports.ts";
import { SettingsKeeper } from "../board/settings-keeper.ts";
import { partName } from "../board/trial-runner.ts";
import { orderSchema, passwordsSchema, settingsReport } from "../contract/order.ts";
import { configSetter } from "./config-setter.ts";
import { interfacesSetter } from "./interfaces-setter.ts";
import { sshKeysSetter } from "./ssh-keys-setter.ts";
import { timeServersSetter } from "./time-servers-setter.ts";
import { timeZoneSetter } from "./time-zone-setter.ts";
import { wifiSetter } from "./wifi-setter.ts";

type Context = BoardPartContext<{ readonly openRestartQuestion: OpenRestartQuestion }>;

const acknowledgeMsMax = 10_000;
const acknowledgePollMs = 100;

export function startSettingsWork(context: Context, recordPath: string): RunningPart {
  const { desired } = context;
  const ports = buildPorts(context, recordPath);
  let keeper: SettingsKeeper | undefined;
  const reconcile = async () => {
    keeper ??= await SettingsKeeper.open(ports);
    return keeper.reconcile();
  };
  const failure = {
    reason: "SettingsUnavailable",
    message: "the board cannot follow its BoardSettings",
    remedy: `see journalctl -u bramble on the board; if the record is damaged, remove ${recordPath}`,
    condition: "Degraded",
  } as const;
  // Each Wi-Fi network may take half a minute.
  const loop = startLoop({ name: partName, failure, reconcile, reconcileMsMax: 600_000 }, context);
  const listVersions = () =>
    listObjects(context, "BoardSettings")
      .map(({ metadata }) => metadata.resourceVersion)
      .join();
  let seen = listVersions();
  desired.slice.subscribe(() => {
    const versions = listVersions();
    if (versions !== seen) loop.wake();
    seen = versions;
  });
  desired.isInStep.subscribe(() => loop.wake());
  return loop;
}

function listObjects({ desired }: Context, wanted: string) {
  return desired.slice.value.objects.filter(({ kind }) => kind === wanted);
}

function buildPorts(context: Context, recordPath: string): BoardPorts {
  const { board, desired, reporter, health, facts, clock, lacksLeader } = context;
  const supervisor = process.env["BRAMBLE_SUPERVISOR"];
  const system = { root: "/", run: runCommand };
  const isLinked = () => desired.isInStep.value && !lacksLeader();
  return {
    setters: {
      timeZone: timeZoneSetter(system),
      timeServers: timeServersSetter(system),
      sshKeys: sshKeysSetter(system),
      wifi: wifiSetter(system),
      config: configSetter(supervisor ? board.configuration : undefined),
      interfaces: interfacesSetter(system),
    },
    log: context.log.with({ room: partName }),
    bootId: facts.bootId,
    uptimeMs: () => uptime() * 1_000,
    orders: () => listObjects(context, "BoardSettings").flatMap(({ spec }) => orderSchema.safeParse(spec).data ?? []),
    passwordsOf: (uid) =>
      listObjects(context, "Secret")
        .flatMap(({ spec }) => passwordsSchema.safeParse(spec).data ?? [])
        .find((each) => each.uid === uid)?.passwords,
    report: (report) => reporter.node.annotate(settingsReport.entry(report)),
    isLinked,
    isOnLan: () => outwardAddresses(networkInterfaces()).length > 0,
    async reachVoter() {
      const deadlineMs = clock.monotonicMs() + acknowledgeMsMax;
      reporter.node.reportAgain();
      while (isLinked() && reporter.hasUnsent() && clock.monotonicMs() < deadlineMs)
        await delay(clock, acknowledgePollMs);
      return isLinked() && reporter.node.reported !== undefined && !reporter.hasUnsent();
    },
    faults: () => health.rows,
    readRecord: () => readFile(recordPath, "utf8").catch(ignoreMissing),
    writeRecord: (text) => writeDurably(recordPath, text),
    openRestartQuestion: context.services.openRestartQuestion,
    restartProgram: () => restartProgram(supervisor),
    reboot: rebootSystem,
  };
}
