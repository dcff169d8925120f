/** What a webhook that often sleeps costs others: 50 writes a second wait for it, and another client's requests do not. */
import { mkdirSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { TestExtension } from "../../src/apiserver/extensions/testing/test-extension.ts";
import type { BenchRun } from "./bench-run.ts";
import { HttpsClient } from "./https-client.ts";
import { OurVoters } from "./our-voters.ts";
import { residentMb } from "./process-figures.ts";
import { quantile } from "./statistics.ts";

const goalMb = 32;
const requestsPerSecond = 50;
/** The writes change so many ConfigMaps in turn. */
const objects = 100;
/** Between the requests of the other client. */
const askMs = 20;
const sleepMs = 10_000;
const maps = "/api/v1/namespaces/default/configmaps";
const secrets = "/api/v1/namespaces/default/secrets";
const configurations = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";

interface Phase {
  readonly name: string;
  readonly latenciesMs: number[];
  written: number;
  refused: number;
  /** Of the leader. */
  peakMb: number;
}

export async function webhooks(bench: BenchRun): Promise<void> {
  // One sleep in each period; a quick look has little else.
  const periodMs = bench.quick ? 20_000 : 60_000;
  const periods = bench.quick ? 1 : Math.max(1, Math.floor((bench.seconds * 1_000) / periodMs) - 1);
  const webhook = new SleepyWebhook();
  const extension = await TestExtension.open(["hooks.example.com"], (request, response) =>
    webhook.answer(request, response),
  );
  const place = join(bench.directory, "webhooks");
  mkdirSync(place);
  const { port } = extension.server.address() as AddressInfo;
  const ours = await OurVoters.start(place, { webhookPort: port });
  const leader = await ours.leader();
  const { pid, termLed } = ours.voter(leader);
  const target = ours.httpsTarget(leader);
  const writer = new HttpsClient(target);
  const other = new HttpsClient(target);
  const phases: Phase[] = [];
  const run = async (name: string, ms: number): Promise<void> => {
    const phase: Phase = { name, latenciesMs: [], written: 0, refused: 0, peakMb: 0 };
    phases.push(phase);
    await Promise.all([write(writer, phase, ms), askOthers(other, phase, ms, pid)]);
  };
  try {
    for (let at = 0; at < objects; at += 1) await writer.text("POST", maps, body(at, ""));
    await other.text("POST", secrets, body(0, ""));
    await run("no webhook", periodMs - sleepMs);
    await writer.text("POST", configurations, JSON.stringify(configuration(extension.caBundle)));
    for (let period = 0; period < periods; period += 1) {
      webhook.fallAsleep();
      await run("webhook sleeps", sleepMs);
      webhook.wakeUp();
      await run("webhook answers", periodMs - sleepMs);
    }
  } finally {
    writer.close();
    other.close();
    await ours.stop();
    await extension.close();
  }
  const elections = phases.length > 0 ? ours.voter(leader).termLed - termLed : 0;
  report(phases, elections);
  bench.keep({ periods, elections, phases });
}

/** Answers every review with yes, but not while it sleeps. */
class SleepyWebhook {
  #awake = Promise.withResolvers<void>();

  constructor() {
    this.wakeUp();
  }

  fallAsleep(): void {
    this.#awake = Promise.withResolvers();
  }

  wakeUp(): void {
    this.#awake.resolve();
  }

  async answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    let text = "";
    for await (const chunk of request.setEncoding("utf8")) text += chunk;
    const { apiVersion, kind, request: asked } = JSON.parse(text);
    await this.#awake.promise;
    response.end(JSON.stringify({ apiVersion, kind, response: { uid: asked.uid, allowed: true } }));
  }
}

function configuration(caBundle: string) {
  const rule = { operations: ["*"], apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"] };
  const webhook = {
    name: "sleepy.hooks.example.com",
    clientConfig: { url: "https://hooks.example.com/", caBundle },
    rules: [rule],
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
  };
  return { metadata: { name: "sleepy" }, webhooks: [webhook] };
}

function body(at: number, turn: string): string {
  return JSON.stringify({ metadata: { name: `m-${at}` }, data: { turn: Buffer.from(turn).toString("base64") } });
}

/** Whatever becomes of the earlier writes, the next one follows. */
async function write(client: HttpsClient, phase: Phase, ms: number): Promise<void> {
  const startedMs = performance.now();
  for (let turn = 0; turn < (ms * requestsPerSecond) / 1_000; turn += 1) {
    const at = turn % objects;
    client.text("PUT", `${maps}/m-${at}`, body(at, String(turn))).then(
      () => {
        phase.written += 1;
      },
      () => {
        phase.refused += 1;
      },
    );
    const dueMs = startedMs + ((turn + 1) * 1_000) / requestsPerSecond;
    await pause(Math.max(0, dueMs - performance.now()));
  }
}

/** Reads and writes Secrets, which the webhook's rules do not name. */
async function askOthers(client: HttpsClient, phase: Phase, ms: number, pid: number): Promise<void> {
  const untilMs = performance.now() + ms;
  for (let turn = 0; performance.now() < untilMs; turn += 1) {
    const startedMs = performance.now();
    await (turn % 2 === 0
      ? client.text("GET", `${secrets}/m-0`)
      : client.text("PUT", `${secrets}/m-0`, body(0, String(turn))));
    phase.latenciesMs.push(performance.now() - startedMs);
    phase.peakMb = Math.max(phase.peakMb, residentMb(pid));
    await pause(askMs);
  }
}

function report(phases: readonly Phase[], elections: number): void {
  console.log(`${"".padEnd(18)}writes done  refused   others: p50 ms   p99 ms   leader's peak MB`);
  const show = (name: string, values: readonly (number | string)[]) => {
    const [done = "", refused = "", p50 = "", p99 = "", peak = ""] = values.map(String);
    const load = `${done.padStart(11)}${refused.padStart(9)}`;
    console.log(`${name.padEnd(18)}${load}${p50.padStart(17)}${p99.padStart(9)}${peak.padStart(19)}`);
  };
  for (const [name, all = []] of Map.groupBy(phases, (phase) => phase.name)) {
    const latenciesMs = all.flatMap((phase) => phase.latenciesMs);
    const sum = (of: (phase: Phase) => number) => all.reduce((total, phase) => total + of(phase), 0);
    const peakMb = Math.max(...all.map((phase) => phase.peakMb));
    show(name, [
      ...[sum(({ written }) => written), sum(({ refused }) => refused)],
      ...[quantile(latenciesMs, 0.5).toFixed(1), quantile(latenciesMs, 0.99).toFixed(1), peakMb.toFixed(0)],
    ]);
  }
  const [before, ...after] = phases;
  const moreMb = Math.max(...after.map(({ peakMb }) => peakMb)) - (before?.peakMb ?? Number.NaN);
  console.log(
    `\n${moreMb.toFixed(0)} MB more than without the webhook (goal ≤ ${goalMb} MB), ${elections} elections (goal 0)`,
  );
}
