/** `bramble demo`: starts the fleet, gives it something to run, signs the visitor in, and waits for the end. */

import { once } from "node:events";
import { setTimeout as pause } from "node:timers/promises";
import { quote } from "shlex";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { serviceAccountResource } from "#api/kinds/service-account.ts";
import type { CliContext } from "#cli/cli-actions.ts";
import { kubeconfigLine } from "#cli/kubeconfig-line.ts";
import type { ApiClient } from "#client/api-client.ts";
import { createSender } from "#client/reply.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { silentLogger } from "#lib/logger.ts";
import { pinoLogger } from "#platform/host/pino-logger.ts";
import { planBoards, voterCount } from "../contract/plan-boards.ts";
import { sampleApplications, sensorRevision } from "../contract/sample-applications.ts";
import { applySample } from "./apply-sample.ts";
import { makeDemoDirectory } from "./demo-directory.ts";
import { DemoFleet } from "./demo-fleet.ts";
import type { DemoMachinery, DemoVoter } from "./demo-machinery.ts";
import { openBrowser } from "./open-browser.ts";
import { signInVisitor } from "./sign-in-visitor.ts";
import { stageKiosks } from "./stage-kiosks.ts";

export interface DemoFlags {
  readonly port?: number;
  readonly boards: number;
  readonly open: boolean;
}

const startMsMax = 120_000;

/** Resolves after `stop` aborts, when nothing of the demo is left. Throws `UsageError`. */
export async function runDemo(
  flags: DemoFlags,
  machinery: DemoMachinery,
  io: CliContext,
  stop: AbortSignal,
): Promise<void> {
  const failed = new AbortController();
  const ending = AbortSignal.any([stop, failed.signal]);
  const boards = planBoards(flags.boards);
  const hasKiosks = boards.length > voterCount;
  if (hasKiosks) io.err(`Starting ${boards.length} boards…\n`);
  using directory = makeDemoDirectory();
  await using fleet = new DemoFleet({
    directory: directory.path,
    port: flags.port ?? 0,
    boards,
    machinery,
    log: io.debug ? pinoLogger("info") : silentLogger,
    fail: (error) => failed.abort(error),
  });
  const { port, kubeconfigPath } = await fleet.start();
  const client = await waitForBoards(fleet, boards.length, ending);
  if (client !== undefined) {
    const session = { request: createSender(client.transport), io };
    for (const request of sampleApplications) await session.request(request);
    await applySample(session, sensorRevision);
    if (hasKiosks) await stageKiosks(fleet, session, boards, ending);
  }
  if (client !== undefined && !ending.aborted) {
    const links = await signInVisitor(client.transport, port, io.random);
    io.out(formatWelcome(boards.length, links.lasting, kubeconfigPath));
    if (flags.open) openBrowser(links.once);
  }
  if (!ending.aborted) await once(ending, "abort");
  if (!failed.signal.aborted) return;
  const cause: unknown = failed.signal.reason;
  throw new UsageError(`the demo has failed (${messageOf(cause)}): BRAMBLE_DEBUG=1 shows its log`, { cause });
}

/** Resolves with a client once all boards take pods, or with undefined if the signal aborts first. */
async function waitForBoards(fleet: DemoFleet, count: number, signal: AbortSignal): Promise<ApiClient | undefined> {
  const late = AbortSignal.timeout(startMsMax);
  while (!signal.aborted) {
    const { voter } = fleet;
    if (voter?.store.leadership.role === "leader" && (await isReady(voter, count).catch(() => false)))
      return voter.client;
    if (late.aborted) throw new UsageError("the demo's boards do not become ready: BRAMBLE_DEBUG=1 shows their log");
    await pause(100);
  }
  return undefined;
}

async function isReady({ client }: DemoVoter, count: number): Promise<boolean> {
  await client.get(serviceAccountResource, { namespace: "default", name: "default" });
  const { items } = await client.list(nodeResource);
  return items.filter((node) => isNodeReady(node) && node.spec.podCIDR && !node.spec.taints?.length).length === count;
}

function formatWelcome(count: number, link: string, kubeconfigPath: string): string {
  // `npm run demo` sets this, because its user may not have installed the command.
  const commandFolder = process.env["BRAMBLE_COMMAND_FOLDER"];
  const lines = [
    ...(commandFolder ? [pathLine(commandFolder)] : []),
    kubeconfigLine(kubeconfigPath),
    `bramble ${count > voterCount ? "boards list" : "get apps"}`,
  ];
  const next = commandFolder ? " For real boards, install bramble with: npm run install-command" : "";
  return `The demo runs: ${count} boards, whose containers are simulated. This link signs you in:

${link}

To point bramble and kubectl at it, type in another terminal:

    ${lines.join("\n    ")}

Ctrl-C ends the demo, and removes all of it.${next}
`;
}

/** The command that makes a shell search this folder first. */
function pathLine(folder: string): string {
  if (process.platform === "win32") return `$env:PATH = '${folder.replaceAll("'", "''")};' + $env:PATH`;
  return `export PATH=${quote(folder)}:"$PATH"`;
}
