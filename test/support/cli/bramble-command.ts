/** Runs the command as a person would, on a machine where nothing is done that a test did not ask for. */

import type { Command } from "commander";
import type { ApiTransport } from "#api/exchange.ts";
import { warnOfSource } from "#capabilities/sources/linux/commands.ts";
import type { CliActions, FleetConnection } from "#cli/cli-actions.ts";
import { type ProcessContext, withEscapedOutput } from "#cli/escape-output.ts";
import { buildProgram } from "#cli/program.ts";
import { runCli } from "#cli/run-cli.ts";
import { buildStandaloneProgram } from "#cli/standalone-commands.ts";
import { commandSets } from "#daemon/lists/commands.ts";
import { kindCommands } from "#daemon/lists/kind-commands.ts";
import { seededRandom } from "#lib/random.ts";

type Intersection<Union> = (Union extends unknown ? (each: Union) => void : never) extends (all: infer All) => void
  ? All
  : never;
type ActionsOfSets = Intersection<NonNullable<(typeof commandSets)[number]["actions"]>>;

export interface Trial {
  readonly actions?: Partial<CliActions & ActionsOfSets>;
  readonly debug?: boolean;
  /** As on a board with the package. */
  readonly hasService?: boolean;
  /** Milliseconds since 1970 at which it begins; pauses take their time from there. */
  readonly nowMs?: number;
  /** Two commands that run at once need different ones. */
  readonly seed?: number;
  /** What happens while it pauses. */
  readonly meanwhile?: (delayMs: number) => Promise<void>;
  /** Answers questions, as at a terminal. */
  readonly ask?: (question: string) => Promise<boolean>;
  /** Aborts when the person presses Ctrl-C. */
  readonly interruption?: AbortSignal;
  /** Gets the output while the command runs. */
  readonly said?: { out: string; err: string };
}

const unexpected = () => Promise.reject(new Error("not expected to be called"));

const noActions: CliActions & Partial<ActionsOfSets> = {
  ...Object.fromEntries(
    commandSets.flatMap(({ actions = {} }) => Object.keys(actions)).map((name) => [name, unexpected]),
  ),
  offerLogins: async () => async () => {},
  describeCommit: async () => undefined,
  warnOfSource,
  init: unexpected,
  join: unexpected,
  hasFleet: unexpected,
  findPlace: async () => "board",
  firstBoot: unexpected,
  settingsFacts: async () => ({}),
  readLocalBridges: async () => [],
  run: unexpected,
  examine: unexpected,
  reset: unexpected,
  findLosses: async () => ({ losses: [], hasFleetAnswered: false }),
  leave: unexpected,
  uninstall: unexpected,
  chosenEngine: unexpected,
  chooseEngine: unexpected,
  ownNode: unexpected,
  ownHealth: async () => undefined,
  staticPodProblems: async () => [],
  meshPeers: unexpected,
  localPods: unexpected,
  boardOfFleet: async () => undefined,
  endPods: unexpected,
  connect: unexpected,
  exec: unexpected,
  copyFiles: unexpected,
  forwardPorts: unexpected,
  runEditor: unexpected,
  findUserKubeconfig: async () => undefined,
  kubeconfig: unexpected,
  saveSnapshot: unexpected,
  inspectSnapshot: unexpected,
  restoreSnapshot: unexpected,
  survivingVoter: unexpected,
};

const idleContext: ProcessContext = {
  version: "1.2.3",
  debug: false,
  random: seededRandom(3),
  hasService: () => false,
  nowMs: () => 0,
  pause: async () => {},
  signal: new AbortController().signal,
  interruptible: (action) => action(new AbortController().signal),
  out: () => {},
  err: () => {},
};

/** The command itself, to look at its words; what they do cannot be done. */
export function programOfBramble(): Command {
  return buildProgram(noActions, withEscapedOutput(idleContext), commandSets, kindCommands);
}

/** The program that runs `word` without the other commands, if there is one. */
export function standaloneProgramOf(word: string): Promise<Command | undefined> {
  return buildStandaloneProgram(word, noActions, withEscapedOutput(idleContext), async () => kindCommands);
}

/** `words` are the arguments, or a line of them without quotes. */
export async function brambleCommand(
  words: string | readonly string[],
  {
    actions,
    debug = false,
    hasService = false,
    nowMs = 0,
    seed = 3,
    meanwhile,
    ask,
    interruption,
    said = { out: "", err: "" },
  }: Trial,
) {
  let time = nowMs;
  const code = await runCli(
    typeof words === "string" ? words.split(" ").filter((word) => word !== "") : words,
    { ...noActions, ...actions },
    {
      ...idleContext,
      debug,
      hasService: () => hasService,
      random: seededRandom(seed),
      nowMs: () => time,
      ...(ask && { ask }),
      ...(interruption && { interruptible: (action) => action(interruption) }),
      async pause(delayMs) {
        time += delayMs;
        await meanwhile?.(delayMs);
      },
      out: (text) => {
        said.out += text;
      },
      err: (text) => {
        said.err += text;
      },
    },
    { loadSets: async () => commandSets, loadKinds: async () => kindCommands },
  );
  return { code, ...said };
}

/** A connection to `api`, whichever voter is asked. */
export function connectionTo(api: ApiTransport, rest: Partial<FleetConnection> = {}): FleetConnection {
  return {
    api,
    at: () => api,
    // biome-ignore lint/correctness/useYield: there is nothing to read
    async *text(): AsyncGenerator<never> {
      throw new Error("not expected to be called");
    },
    namespace: "default",
    fleet: "home",
    caSha256: "0f".repeat(32),
    server: "10.99.0.1:6443",
    ...rest,
  };
}
