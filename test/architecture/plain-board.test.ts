/**
 * A board that is no voter has little memory, and loads none of a voter's code. A command loads only what it needs. See
 * `docs/decisions/program-parts.md`.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect, it, onTestFinished } from "vitest";
import { type BundledPart, bundleParts } from "#scripts/bundle-parts.ts";
import { writeParts } from "#scripts/releasing/parts-file.ts";
import { readCalledFunctions } from "#scripts/training/called-functions.ts";
import { runTraining } from "#scripts/training/run-training.ts";
import { runVoter } from "#test/support/running-voter.ts";

const voterFiles =
  /^src\/(boards\/|controllers\/|scheduler\/|telemetry\/|apiserver\/api-server|raft\/raft\.|replication\/replicated-voter)/;
/** The side of a capability that only voters run. */
const leaderSides = /^src\/capabilities\/[^/]+\/leader\//;
/** Each is loaded by what needs it, when it needs it. */
const latePackages =
  /^node_modules\/(@marcbachmann\/cel-js|@peculiar\/x509|@prometheus-io\/client|aedes|croner|jose|re2js|reflect-metadata|tar-stream|yaml)\//;
/** Loaded when the board has an image to fetch or to serve. */
const imageWork =
  /^src\/(capabilities\/images\/(board\/(?!ports|choose-build|downloads|agent-extension)|linux\/(?!images-part|engines\/))|platform\/http\/)/;
/** Loaded when the board has a Device, or is asked for its devices. */
const deviceWork = /^src\/capabilities\/devices\/(board|linux)\/(?!agent-extension|devices-part)/;
/** Loaded when the board has a part in a volume's copies, or pauses the writers of a claim. */
const copyWork = /^src\/capabilities\/volumes\/(board\/(transfer\/|copies\/(?!plan)|claim-pauses)|linux\/copier\/)/;
/** Loaded when a pod of the site has a standby, or `bramble status` asks for the site. */
const standbyWork = /^src\/capabilities\/sites\/(board\/(?!agent-extension)|linux\/(decision\/|send-summary|ask-site))/;
/** Loaded when the board has keys for releases, or is to reboot. */
const upgradeWork = /^src\/capabilities\/upgrades\/(board\/|linux\/(?!upgrade-part))/;
/** Loaded when a container is to be asked whether it may stop. */
const questionWork = /^src\/capabilities\/rollouts\/(board\/ask-container|(board|contract)\/not-now\.ts)/;
/** Loaded when a command or a ManifestSource sees a Compose file, or a board a pod that was made of one. */
const composeWork =
  /^src\/(capabilities\/compose\/contract\/(convert\/|load\/|notes|project-files|units|value)|capabilities\/compose\/board\/claim-contents)/;
/** Loaded when the board has an MqttBridge. */
const bridgeWork =
  /^src\/(capabilities\/bridges\/(board|linux)\/(?!bridges-part|board-bridges-service|host-network-names)|platform\/mqtt\/server\/)/;
/** Loaded when the board has a BoardJob. */
const jobWork = /^src\/capabilities\/board-jobs\/(?!board\/agent-extension|linux\/board-jobs-part)/;
/** Loaded when the board has a BoardSettings. */
const settingsWork = /^src\/capabilities\/board-settings\/(?!linux\/settings-part)/;
/** Loaded when a Service or pod asks for a port of the board. */
const portWork = /^src\/(network\/board-ports\/|platform\/host\/network\/(ipv6-relay|port-holders))/;
/** Loaded when the board serves an Ingress. */
const proxyWork = /^src\/capabilities\/ingress\/(linux\/proxy-files|board\/(proxy-scripts|\w+-config))/;
/** Loaded when an Ingress has a host in `.local`. */
const localNameWork = /^src\/(platform\/lan\/host-|capabilities\/ingress\/linux\/name-announcer)/;
/** `bramble run` needs one of the commands. */
const otherCommands = /^src\/cli\/(objects\/.*-commands?|program|configuration)\.ts$/;
/** What `scripts/lean-packages.ts` leaves out. */
const unusedCode =
  /^node_modules\/(mqtt\/node_modules\/(?!mqtt-packet)[^/]+|socks|tar-fs|thread-stream|worker-timers|ws|zod\/v4\/locales(?!\/en\.))\//;
/** Of the program's text; what it takes in memory is several times that. */
const kilobytesMax = 2_475;
const commandKilobytesMax = 250;
/** Two trainings of the same program differ by a hundredth. */
const unlistedShareMax = 0.15;

let parts: readonly BundledPart[] = [];
beforeAll(async () => {
  parts = await bundleParts(join(import.meta.dirname, "../../src/daemon/main.ts"), "beside");
}, 300_000);

it("a plain board loads no voter's code", () => {
  const loaded = [...closureOf(["src/daemon/main.ts", "src/daemon/run.ts"])];
  const files = loaded.flatMap(({ inputs }) => inputs);
  expect(files).toContain("src/agent/start-agent.ts");
  expect(
    files.filter((file) =>
      [
        voterFiles,
        leaderSides,
        latePackages,
        imageWork,
        deviceWork,
        upgradeWork,
        questionWork,
        copyWork,
        standbyWork,
        composeWork,
        bridgeWork,
        jobWork,
        settingsWork,
        portWork,
        proxyWork,
        localNameWork,
        otherCommands,
        unusedCode,
      ].some((kind) => kind.test(file)),
    ),
  ).toEqual([]);
  const bytes = loaded.reduce((sum, { text }) => sum + text.length, 0);
  expect(bytes / 1_000).toBeLessThan(kilobytesMax);
});

it("`bramble get pods` loads no kind, no capability, no other group of commands, and neither yaml nor zod", async () => {
  const voter = await runVoter();
  onTestFinished(() => voter.stop());
  const words = ["get", "pods,configmaps", "--all-namespaces", "--kubeconfig", voter.directory.adminKubeconfigPath];
  const loaded = await listLoadedParts(words, "kube-root-ca.crt");
  const files = loaded.map(({ name }) => name);
  expect(files).toContain("src/platform/host/clients/https-transport.ts");
  const unneeded = /^(yaml|zod)$|^src\/(capabilities\/|api\/define-resource|cli\/board-commands)/;
  expect(files.filter((file) => unneeded.test(file))).toEqual([]);
  expect(loaded.reduce((sum, { text }) => sum + text.length, 0) / 1_000).toBeLessThan(commandKilobytesMax);
}, 120_000);

it("a board switches V8's compilers off, even if an option stands before `run`", async () => {
  const loaded = await listLoadedParts(["--data-dir", ".", "run", "--never-start"], "unknown option");
  expect(loaded.map(({ name }) => name)).toContain("src/platform/host/optimizing-compilers.ts");
});

it("the training works, and builds compile most of the functions that it calls", async () => {
  const listed = readCalledFunctions();
  const called = Array.from(await runTraining(parts)).flatMap(([part, names]) =>
    Array.from(names, (name) => ({ part, name })),
  );
  expect(called).toContainEqual({ part: "src/daemon/voter/start-voter.ts", name: "startVoter" });
  const unlisted = called.filter(({ part, name }) => !listed.get(part)?.has(name));
  expect(unlisted.length / called.length, "run `node scripts/train.ts`").toBeLessThan(unlistedShareMax);
}, 400_000);

/** Runs a command on a board that has settings. Its output or error must contain `expected`. */
async function listLoadedParts(words: readonly string[], expected: string): Promise<readonly BundledPart[]> {
  const directory = mkdtempSync(join(tmpdir(), "bramble-loaded-"));
  try {
    writeFileSync(join(directory, "config.yaml"), "metered: true\n# httpProxy: http://proxy.example\n");
    const telling = parts.map((part, number) => ({ ...part, text: `console.log("part ${number}"),${part.text}` }));
    writeParts(join(directory, "bramble.parts"), telling);
    const entry = new URL("../../src/daemon/program-beside.ts", import.meta.url);
    const command = ["-e", `import("${entry}")`, "--", join(directory, "bramble.cjs"), ...words];
    const options = { cwd: directory, env: { BRAMBLE_CONFIG: "config.yaml" } };
    const output = await new Promise<string>((resolve) =>
      execFile(process.execPath, command, options, (_, stdout, stderr) => resolve(stdout + stderr)),
    );
    expect(output).toContain(expected);
    return Array.from(output.matchAll(/^part (\d+)$/gm)).flatMap(([, number]) => parts[Number(number)] ?? []);
  } finally {
    rmSync(directory, { recursive: true });
  }
}

/** The parts of `files`, and all that they import statically: a board loads them, or keeps their text. */
function closureOf(files: readonly string[]): ReadonlySet<BundledPart> {
  const closure = new Set<BundledPart>();
  const add = (part: BundledPart): void => {
    if (closure.has(part)) return;
    closure.add(part);
    for (const each of part.needs.flatMap((number) => parts[number] ?? [])) add(each);
  };
  for (const part of parts) if (files.includes(part.name)) add(part);
  return closure;
}
