/** The `bramble` program: connects the command line to its actions. */

import { setDefaultAutoSelectFamilyAttemptTimeout } from "node:net";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { BoardActions, CliActions } from "#cli/cli-actions.ts";
import type { ProcessContext } from "#cli/escape-output.ts";
import { findCommandWord } from "#cli/leading-options.ts";
import { runCli } from "#cli/run-cli.ts";
import { hasErrorCode, Interruption, messageOf } from "#lib/errors.ts";
import { restrictToLinux } from "#platform/host/board-only.ts";
import { lacksAes, preferChaCha20 } from "#platform/host/cipher-order.ts";
import { useInterpreterOnly } from "#platform/host/optimizing-compilers.ts";
import { bramble } from "#platform/host/release.ts";
import { secureRandom } from "#platform/host/secure-random.ts";
import { hasServiceUnit } from "#platform/host/service-unit.ts";
import { useBoardProxy } from "./commands/use-board-proxy.ts";
import { innerPrograms } from "./lists/inner-programs.ts";

/**
 * The default connect timeout for each address of a name except the last. Node's 250 ms is too short on satellite and
 * mobile links. This value allows one lost packet there, and leaves time for the next address within a request's 10 s.
 */
const connectAttemptMs = 2_000;
setDefaultAutoSelectFamilyAttemptTimeout(connectAttemptMs);

// Each action loads its code when it is called: the code of `run` is large, and `token create` should not wait for it.
const boardActions: BoardActions = {
  init: async (options) => (await import("./commands/init.ts")).initFleet(options),
  join: async (options) => (await import("./commands/join.ts")).joinFleet(options),
  firstBoot: async (options, progress) =>
    (await import("./first-boot/first-boot.ts")).firstBoot(
      options,
      (await import("./first-boot/this-board.ts")).thisBoard,
      progress,
    ),
  settingsFacts: async (paths) => (await import("./commands/settings-facts.ts")).readSettingsFacts(paths),
  run: async (options) => (await import("./run.ts")).runBoard(options),
  endPods: async () => (await import("#platform/host/local-commands.ts")).sendLocalCommand("end-pods"),
  examine: async (options, progress) => (await import("./commands/doctor.ts")).examineBoard(options, progress),
  reset: async (options) => (await import("./commands/reset.ts")).resetBoard(options),
  findLosses: async (options) => (await import("./commands/local-losses.ts")).findLocalLosses(options),
  leave: async (options, progress) => (await import("./commands/leave.ts")).leaveFleet(options, progress),
  uninstall: async (options, progress) => (await import("./commands/uninstall.ts")).uninstallBramble(options, progress),
  chosenEngine: async () => (await import("#platform/docker/engine-socket.ts")).configuredEngine(),
  chooseEngine: async (choice, progress) =>
    (await import("./commands/choose-engine.ts")).chooseEngine(choice, progress),
  ownNode: async (dataDir, options) => (await import("./commands/own-node.ts")).readOwnNode(dataDir, options),
  ownHealth: async (dataDir) => (await import("./commands/own-node.ts")).readOwnHealth(dataDir),
  staticPodProblems: async (dataDir) => {
    const { staticPodProblems } = await import("#agent/static-pods/kept-manifests.ts");
    // A board without a fleet keeps its data in the subdirectory `alone`.
    return [...(await staticPodProblems(dataDir)), ...(await staticPodProblems(join(dataDir, "alone")))];
  },
  meshPeers: async () => (await import("./commands/mesh-peers.ts")).readMeshPeers(),
  localPods: async (dataDir, warn) =>
    (await import("./commands/local-pods/open-local-pods.ts")).openLocalPods(dataDir, warn),
  restoreSnapshot: async (options, progress) => (await import("./commands/restore.ts")).restoreFleet(options, progress),
  survivingVoter: async (dataDir) => (await import("./commands/recover.ts")).openSurvivingVoter(dataDir),
};

const actions: CliActions = {
  ...restrictToLinux(boardActions),
  hasFleet: async (dataDir) => (await import("./commands/join.ts")).hasFleet(dataDir),
  findPlace: async (files) => (await import("#platform/host/clients/administrator.ts")).findPlace(files),
  boardOfFleet: async (files) =>
    process.platform !== "linux"
      ? undefined
      : (await import("./commands/local-pods/board-of-fleet.ts")).findBoardOfFleet(files),
  saveSnapshot: async (files, path, progress) =>
    (await import("./commands/snapshot-files.ts")).saveSnapshot(files, path, progress),
  inspectSnapshot: async (path) => (await import("./commands/snapshot-files.ts")).inspectSnapshot(path),
  connect: async (files) => (await import("#platform/host/clients/administrator.ts")).connectAsAdministrator(files),
  exec: async (files, request) =>
    (await import("#platform/host/clients/administrator.ts")).executeAsAdministrator(files, request),
  copyFiles: async (...given) => (await import("#platform/host/clients/copy-files.ts")).copyFiles(...given),
  forwardPorts: async (...given) => (await import("#platform/host/clients/forward-ports.ts")).forwardPorts(...given),
  runEditor: async (path) => (await import("#platform/host/clients/run-editor.ts")).runEditor(path),
  findUserKubeconfig: async (dataDir) =>
    (await import("#platform/host/clients/administrator.ts")).findUserKubeconfig(dataDir),
  kubeconfig: async (files) => (await import("#platform/host/clients/administrator.ts")).administratorKubeconfig(files),
};

/** Node's larger modules, which `bramble run` loads while V8 still accepts their code cache. */
const modulesOfBoards = [
  "child_process",
  "crypto",
  "dns",
  "fs/promises",
  "https",
  "perf_hooks",
  "worker_threads",
  "zlib",
];

const outputEnded = new AbortController();

const context: ProcessContext = {
  signal: outputEnded.signal,
  async interruptible(action) {
    const interrupted = new AbortController();
    const stop = () => interrupted.abort(new Interruption("interrupted"));
    const signals = ["SIGINT", "SIGTERM", "SIGHUP"] as const;
    for (const signal of signals) process.on(signal, stop);
    try {
      return await action(interrupted.signal);
    } finally {
      for (const signal of signals) process.off(signal, stop);
    }
  },
  version: bramble.version,
  debug: process.env["BRAMBLE_DEBUG"] === "1",
  hasService: () => hasServiceUnit("/"),
  random: secureRandom,
  nowMs: () => Date.now(),
  pause: (delayMs) => pause(delayMs),
  get terminalColumns() {
    return process.stderr.isTTY ? process.stderr.columns || 80 : undefined;
  },
  async ask(question) {
    if (!process.stdin.isTTY) return false;
    const terminal = (await import("node:readline/promises")).createInterface(process.stdin, process.stderr);
    const answer = await terminal.question(`${question} [y/N] `).catch(() => "");
    terminal.close();
    return /^y(es)?$/i.test(answer.trim());
  },
  out: (text) => process.stdout.write(text),
  err: (text) => process.stderr.write(text),
};

async function main(): Promise<void> {
  if (lacksAes()) preferChaCha20();
  // Only a parent process that has opened a channel can start an inner program.
  const inner = process.send && innerPrograms.get(process.argv[2] ?? "");
  if (inner !== undefined) return inner();
  const word = findCommandWord(process.argv.slice(2));
  if (word === "run") {
    // Once a flag has changed, V8 compiles Node's modules from their source.
    for (const name of modulesOfBoards) process.getBuiltinModule(name);
    useInterpreterOnly();
  } else {
    // A command uses most schemas once, and zod would compile a parser for each. `z.config` would load zod.
    Object.assign(globalThis, { __zod_globalConfig: { jitless: true } });
    // These commands would otherwise blame the network for a proxy that is written wrongly.
    const warn = ["join", "status", "upgrade"].includes(word ?? "")
      ? (text: string) => process.stderr.write(text)
      : () => {};
    // The demo reads nothing of a real fleet.
    if (word !== "demo") await useBoardProxy(process.env["BRAMBLE_CONFIG"], warn);
  }
  // A command whose output fails still finishes its work, because half of a change would be worse.
  process.stdout.on("error", (error) => outputEnded.abort(error));
  process.stderr.on("error", () => {});
  const loadSets = async () => (await import("./lists/commands.ts")).commandSets;
  const loadKinds = async () => (await import("./lists/kind-commands.ts")).kindCommands;
  const exitCode = await runCli(process.argv.slice(2), actions, context, { loadSets, loadKinds });
  // Writes to a slow pipe or a Windows terminal finish later.
  await new Promise((resolve) => process.stdout.write("", () => setImmediate(resolve)));
  // A reader that has gone is no error, but a full disk is one.
  const { aborted, reason } = outputEnded.signal;
  const isOutputLost = aborted && !["EPIPE", "EOF", "ECONNRESET"].some((code) => hasErrorCode(reason, code));
  const lastLine = isOutputLost ? `bramble: the output could not be written (${messageOf(reason)})\n` : "";
  await new Promise((resolve) => process.stderr.write(lastLine, resolve));
  // Exit explicitly, because keep-alive connections would keep the process running.
  process.exit(isOutputLost ? exitCode || 1 : exitCode);
}

void main();
