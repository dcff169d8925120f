/** `bramble logs` for pods that are gone, with the boards' answers given. */

import { beforeAll, expect, it } from "vitest";
import { ApiError } from "#api/api-error.ts";
import type { ApiTransport } from "#api/exchange.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { type LogRun, type LogRuns, logRunsPath, logRunsSchema } from "#protocol/log-runs.ts";
import { serveKeptLogs } from "#test/support/agent/kept-log-boards.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { KioskFleet } from "#test/support/cli/kiosk-fleet.ts";

let api: ApiTransport;
beforeAll(async () => {
  api = (await TestApi.open()).api.asTransport(administrator);
});

const at = (second: number) => new Date(second * 1000).toISOString().replace("Z", "000000Z");

/** A run that says its pod's name and the second, at each of `seconds`. */
function runOf(pod: string, ...seconds: number[]) {
  const run: LogRun = {
    node: "b1",
    pod,
    run: `${pod}@${seconds[0]}`,
    container: "main",
    startMs: (seconds[0] ?? 0) * 1000,
  };
  return { run, log: seconds.map((second) => `${at(second)} ${pod} é ${second}\n`).join("") };
}

async function logs(line: string, all: readonly { run: LogRun; log?: string }[], answer: Partial<LogRuns> = {}) {
  const body = { runs: all.map(({ run }) => run), missing: [], isCut: false, ...answer };
  const streams = { open: 0, most: 0 };
  const connection = connectionTo(
    {
      watch: (...request) => api.watch(...request),
      request: async (request, signal) =>
        request.path === logRunsPath("default") ? { status: 200, body } : api.request(request, signal),
    },
    {
      async *text(_, query) {
        const { log } = all.find(({ run }) => run.run === query["run"]) ?? {};
        if (log === undefined) throw ApiError.notFound({ group: "", plural: "pods" }, "a");
        streams.most = Math.max(streams.most, ++streams.open);
        // Chunks end anywhere, also within a character.
        for (const byte of Buffer.from(log)) yield Uint8Array.of(byte);
        streams.open -= 1;
      },
    },
  );
  return { ...(await brambleCommand(`logs ${line}`, { actions: { connect: async () => connection } })), ...streams };
}

it("merges the runs of a workload in the order of time", async () => {
  const { out } = await logs("--history deployment/web", [runOf("a", 1, 4), runOf("b", 2, 3), runOf("c", 5)]);
  expect(out.trim().split("\n")).toEqual([
    "[pod/a/main] a é 1",
    "[pod/b/main] b é 2",
    "[pod/b/main] b é 3",
    "[pod/a/main] a é 4",
    "[pod/c/main] c é 5",
  ]);
});

it("keeps that order for a line from before the start that the engine has noted", async () => {
  const { run, log } = runOf("b", 2);
  const { out } = await logs("--history deployment/web", [runOf("a", 1, 3), { run: { ...run, startMs: 4_000 }, log }]);
  expect(out.trim().split("\n")).toEqual(["[pod/a/main] a é 1", "[pod/b/main] b é 2", "[pod/a/main] a é 3"]);
});

it("reads runs that followed each other through one stream, and those at one time through a limited number", async () => {
  const names = Array.from({ length: 50 }, (_, index) => index);
  const after = await logs(
    "--history cronjob/backup",
    names.map((index) => runOf(`p${index}`, index * 10, index * 10 + 1)),
  );
  const together = await logs(
    "--history daemonset/all",
    names.map((index) => runOf(`p${index}`, 1, 2)),
  );
  expect([after.most, together.most]).toEqual([1, 32]);
  expect([after, together].map(({ out }) => out.trim().split("\n").length)).toEqual([100, 100]);
});

it("lets no line pass for another board's, and leaves the log of a single pod as it is", async () => {
  const log = `${at(1)} \u001b[31mred\rshed [pod/b/main] forged\n`;
  const forger = { ...runOf("a", 1), log };
  const other = runOf("b", 2);
  const { out } = await logs("--history daemonset/web", [forger, { ...other, run: { ...other.run, node: "shed" } }]);
  expect(out).toBe("b1   [pod/a/main] red\\u000dshed [pod/b/main] forged\nshed [pod/b/main] b é 2\n");
  expect((await logs("--history a", [forger])).out).toBe("\u001b[31mred\rshed [pod/b/main] forged\n");
});

it("shows the last container of a deleted pod, or the one before it", async () => {
  const runs = [runOf("a", 1), runOf("a", 2)];
  expect((await logs("a", runs)).out).toBe("a é 2\n");
  expect((await logs("--previous a", runs)).out).toBe("a é 1\n");
});

it("says that a pod is not found if no board has a log of it", async () => {
  expect(await logs("a", [])).toMatchObject({ code: 1, err: expect.stringContaining('pods "a" not found') });
});

it("prints what there is, and names what is missing", async () => {
  const { code, out, err } = await logs("--history a", [{ run: runOf("a", 1).run }, runOf("a", 2)], {
    missing: ["shed"],
  });
  expect([code, out]).toEqual([0, "a é 2\n"]);
  expect(err).toBe('warning: logs on shed are missing: the board does not answer\nwarning: pods "a" not found\n');
});

it("prints the others before it waits for slow boards, and tells which stay silent", async () => {
  const [near, far] = [runOf("a", 2), runOf("b", 1)];
  const runs = [near.run, { ...far.run, node: "shed" }];
  const said = { out: "", err: "" };
  let outBeforeWait = "";
  const request: ApiTransport["request"] = async (asked, signal) => {
    if (asked.path !== logRunsPath("default")) return api.request(asked, signal);
    const prompt = { runs: [near.run], missing: ["barn", "shed"], slow: ["barn", "shed"], isCut: false };
    if (asked.query?.["answerMs"] !== undefined) return { status: 200, body: prompt };
    outBeforeWait = said.out;
    return { status: 200, body: { runs, missing: ["barn"], isCut: false } };
  };
  const connection = connectionTo(
    { watch: (...asked) => api.watch(...asked), request },
    {
      async *text(_, query) {
        yield Buffer.from(query["pod"] === "a" ? near.log : far.log);
      },
    },
  );
  await brambleCommand("logs --history daemonset/web", { said, actions: { connect: async () => connection } });
  expect(outBeforeWait).toMatch(/^b1 .* a é 2\n$/);
  expect(said.out).toMatch(/^b1 .* a é 2\nshed .* b é 1\n$/);
  expect(said.err).toContain("logs on barn are missing");
});

it.each([
  ["--since 10s", "16 17 18 19 20"],
  ["--since DATE", "16 17 18 19 20"],
  ["--since 10s --until 4s", "16 17 18"],
])("shows the same lines of a board whose clock is an hour behind, with %s", async (range, numbers) => {
  await using fleet = await KioskFleet.open(2);
  const lines = Array.from({ length: 20 }, (_, index) => ({ ageMs: 39_000 - index * 2_000, text: `${index + 1}` }));
  const kept = [
    { board: "b1", nowMs: Date.now(), lines },
    { board: "b2", nowMs: Date.now() - 3_600_000, lines },
  ];
  const boards: BoardStreams = fleet.boards;
  boards.open = await serveKeptLogs(kept);
  // The command's own clock stands still, and shows yet another date.
  const line = `logs app/kiosk --history ${range.replace("DATE", "2030-01-01T11:59:50Z")}`;
  const connect = async () => connectionTo(fleet.transport, { text: (...given) => fleet.transport.stream(...given) });
  const { code, out } = await brambleCommand(line, { actions: { connect }, nowMs: Date.parse("2030-01-01T12:00:00Z") });
  const printed = (board: string) => out.match(new RegExp(`(?<=^${board} .*] ).*`, "gm"))?.join(" ");
  expect([code, printed("b1"), printed("b2")]).toEqual([0, numbers, numbers]);
  const listed = await fleet.transport.request({ method: "GET", path: logRunsPath("default"), query: {} });
  const { startMs = 0 } = logRunsSchema.parse(listed.body).runs.find(({ node }) => node === "b2") ?? {};
  expect(Math.abs(Date.now() - 39_000 - startMs)).toBeLessThan(30_000);
});

it("merges the lines of a board with a wrong clock in their true order", async () => {
  const { run, log } = runOf("b", 3_602);
  const ahead = { run: { ...run, startMs: 2_000, shiftMs: -3_600_000 }, log };
  const { out } = await logs("--history deployment/web", [runOf("a", 1, 3), ahead]);
  expect(out.match(/\d+$/gm)).toEqual(["1", "3602", "3"]);
});

it.each(["2027-02-30", "2027-05"])("refuses --since %s, and takes no other day for it", async (date) => {
  const { code, err } = await brambleCommand(`logs web --since ${date}`, { actions: {} });
  expect(err).toContain("is not a date");
  expect(code).not.toBe(0);
});
