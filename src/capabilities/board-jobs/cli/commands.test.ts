/** The commands for BoardJobs, against an API server in this process. The test speaks for the leader and the boards. */
import { beforeEach, describe, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import {
  hostileLine,
  isSampleOnline,
  jobsPath,
  makeJob,
  makeReport,
  makeRun,
  sampleJobStatus,
  sampleReports,
  sixOClockMs,
} from "#test/support/capabilities/board-jobs/sample-results.ts";
import { brambleCommand, connectionTo, type Trial } from "#test/support/cli/bramble-command.ts";
import type { BoardJobStatus } from "../contract/board-job-status.ts";
import type { JobReport } from "../contract/run.ts";
import { buildRunTable } from "../contract/run-table.ts";

let fleet: TestApi;
let reports: Map<string, JobReport>;

function bramble(words: string | readonly string[], trial: Trial = {}) {
  const real = fleet.api.asTransport(administrator);
  const api: ApiTransport = {
    watch: (...request) => real.watch(...request),
    async request(request) {
      if (!request.path.endsWith("/runs")) return real.request(request);
      const job = await fleet.get(request.path.replace(/\/runs$/, ""));
      const sources = { reportOf: (board: string) => reports.get(board), isOnline: isSampleOnline, withLogs: true };
      return job.status === 200 ? { status: 200, body: buildRunTable(job.body, sources) } : job;
    },
  };
  const actions = { connect: async () => connectionTo(api) };
  return brambleCommand(words, { actions, nowMs: sixOClockMs(6) + 60_000, ...trial });
}

const readJob = async (name: string) => (await fleet.get(`${jobsPath}/${name}`)).body;

async function setStatus(name: string, status: BoardJobStatus): Promise<void> {
  const job = await readJob(name);
  const body = { ...job, status: { ...status, observedGeneration: job.metadata.generation } };
  expect((await fleet.send("PUT", `${jobsPath}/${name}/status`, body)).status).toBe(200);
}

beforeEach(async () => {
  fleet = await TestApi.open();
  reports = new Map(sampleReports);
  await fleet.send("POST", jobsPath, makeJob("water"));
  await setStatus("water", sampleJobStatus);
});

describe("create boardjob", () => {
  const create = (...words: string[]) => bramble(["create", "boardjob", "feed", "--image", "feeder:2", ...words]);

  it("needs no YAML", async () => {
    const schedule = ["--schedule", "0 6 * * *", "--time-zone", "Europe/Berlin", "--time-limit", "5m"];
    const said = await create(...schedule, "--boards", "role=pump", "--env", "A=b=c", "--", "feed", "--all");
    expect(said).toMatchObject({ code: 0, out: "boardjob.bramble.io/feed created\n" });
    expect(said.err).toContain("no board has these labels yet");
    expect((await readJob("feed")).spec).toMatchObject({
      nodeSelector: { matchLabels: { role: "pump" } },
      schedule: "0 6 * * *",
      timeZone: "Europe/Berlin",
      activeDeadlineSeconds: 300,
      template: { spec: { containers: [{ command: ["feed", "--all"], env: [{ name: "A", value: "b=c" }] }] } },
    });
  });

  it("mounts volumes and paths as Docker writes them", async () => {
    const { out } = await create(..."-v db_data:/data --volume /srv/logs:/logs:ro --dry-run=client -o json".split(" "));
    const { volumes, containers } = JSON.parse(out).spec.template.spec;
    expect(volumes).toEqual([
      { name: "volume-1", persistentVolumeClaim: { claimName: "db-data" } },
      { name: "volume-2", hostPath: { path: "/srv/logs" } },
    ]);
    expect(containers[0].volumeMounts).toEqual([
      { name: "volume-1", mountPath: "/data" },
      { name: "volume-2", mountPath: "/logs", readOnly: true },
    ]);
  });

  it.each([
    ["/data", "as in data:/data"],
    ["./data:/data", "the job runs on the boards"],
    ["data:data", "such as /data"],
    ["data:/data:z", "give ro or rw"],
    ["data:/data", "apply the application first"],
  ])("refuses --volume %s", async (text, advice) => {
    expect(await create("--volume", text)).toMatchObject({ code: 1, err: expect.stringContaining(advice) });
  });

  it("adds up names and a selector, and asks for stages", async () => {
    const { out } = await create(
      ..."--board a,b --boards x=y --rollout-policy gradual --dry-run=client -o json".split(" "),
    );
    const job = JSON.parse(out);
    expect(job.metadata.annotations).toEqual({ "bramble.io/rollout-policy": "gradual" });
    expect(job.spec.template.spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution).toEqual({
      nodeSelectorTerms: [
        { matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: ["a", "b"] }] },
        { matchExpressions: [{ key: "x", operator: "In", values: ["y"] }] },
      ],
    });
    expect((await fleet.send("POST", jobsPath, job)).status).toBe(201);
  });

  it.each([
    ["--schedule 6:00", "give minute, hour, day, month and weekday"],
    ["--schedule CRON_TZ=UTC", "give that with --time-zone"],
    ["--schedule @daily --time-zone Mars/Olympus", "spec.timeZone"],
    ["--time-zone UTC", "--time-zone needs --schedule"],
    ["--schedule @daily --rollout-policy gradual", "cannot be used with"],
    ["--board nowhere", "there is no board nowhere"],
    ["--env A", "--env needs a name and a value"],
  ])("refuses %s", async (options, message) => {
    expect(await create(...options.split(" "))).toMatchObject({
      code: expect.toBeOneOf([1, 2]),
      err: expect.stringContaining(message),
    });
    expect((await fleet.get(`${jobsPath}/feed`)).status).toBe(404);
  });
});

describe("the table of results", () => {
  it("has each board's last runs, failures first, and says what is unknown", async () => {
    const { out } = await bramble("get runs water");
    expect(out).toMatchInlineSnapshot(`
      "BOARD   STATE            NEXT                TIME                RESULT      TOOK   END OF LOG
      pi-2    Failed           2027-03-07 06:00    06:00               Failed      9s     exit code 1: <img src=x>  ]0;title 2J no water
                                                   2027-03-05 06:00    Succeeded   9s     watered on day 5
      pi-5    Refused          -                   -                   no run      -
      pi-3    Ready, offline   ~2027-03-07 06:00   ~2027-03-04 06:00   Succeeded   9s     watered on day 4
      pi-4    Ready, offline   -                   -                   unknown     -
      pi-1    Ready            2027-03-07 06:00    06:00               Succeeded   9s     watered on day 6
                                                   2027-03-05 06:00    Succeeded   9s     watered on day 5
                                                   2027-03-04 06:00    Succeeded   9s     watered on day 4
                                                   2027-03-01 06:00    Missed 3    -      the board was off

      pi-5: the namespace's quota has no room for its run
      pi-3: offline; later runs are handed in at the return
      pi-3: the date is not sure, so times are estimates
      pi-4: offline; the runs are unknown until the return
      All boards and runs: bramble get runs -n default water -o wide
      "
    `);
    expect((await bramble("describe boardjob/water")).out).toContain(`Runs:\n${out}`);
    expect((await bramble("get runs -A")).out).toBe(`default/water:\n${out}`);
  });

  it("is a document for programs, whose logs cannot control the terminal", async () => {
    const { out } = await bramble("get runs boardjob/water -o json");
    expect(JSON.parse(out).boards[1].report.runs[1].log).toContain(hostileLine);
    expect(out).not.toMatch(/(?!\n)\p{Cc}/u);
  });

  it("fits a screen for 300 boards, and shows their one failure", async () => {
    const names = Array.from({ length: 299 }, (_, index) => `till-${index + 1}`);
    for (const name of names) reports.set(name, makeReport(makeRun(5), makeRun(6)));
    await setStatus("water", {
      boards: [
        { state: "Ready", names },
        { state: "Failed", names: ["pi-2"] },
      ],
    });
    const lines = (await bramble("get runs water")).out.split("\n");
    expect(lines.map((line) => line.split(/ {2,}/, 2).join(" ")).slice(1, 8)).toEqual([
      "pi-2 Failed",
      ...[1, 2, 3, 4, 5].map((number) => `till-${number} Ready`),
      "294 more Ready",
    ]);
    expect((await bramble("get runs water -o wide --no-headers")).out.trim().split("\n")).toHaveLength(600);
  });
});

describe("logs boardjob/NAME", () => {
  it("prints each board's last log as text, and names the boards whose logs are missing", async () => {
    expect(await bramble("logs boardjob/water --tail 1")).toMatchInlineSnapshot(`
      {
        "code": 0,
        "err": "[pi-2 06:00] Failed: exit code 1
      pi-3: offline; later runs are missing
      pi-4: offline; the runs are unknown
      pi-5: no run yet
      ",
        "out": "[pi-1 06:00] watered on day 6
      [pi-2 06:00] <img src=x> \\u001b]0;title\\u0007\\u009b2J no water
      [pi-3 ~2027-03-04 06:00] watered on day 4
      ",
      }
    `);
    const { out } = await bramble("logs boardjob/water --history --search DAY --no-prefix");
    expect(out.match(/\d/g)?.join("")).toBe("2345654");
  });

  it("follows further runs, and prints each once", async () => {
    const said = { out: "", err: "" };
    let pauses = 0;
    const meanwhile = async () => {
      reports.set("pi-2", makeReport(makeRun(6), makeRun(7)));
      pauses += 1;
      if (pauses === 3) await fleet.send("DELETE", `${jobsPath}/water`);
    };
    await bramble("logs boardjob/water -f --search day --no-prefix", { said, meanwhile });
    expect(said.out.match(/\d/g)?.join("")).toBe("647");
  });
});

describe("a job that runs once", () => {
  const group = (state: "Succeeded" | "Failed" | "Held" | "Ready", ...names: string[]) => ({ state, names });
  beforeEach(() => fleet.send("POST", jobsPath, makeJob("tidy", {})));

  it("is approved, and followed until it has succeeded on every reachable board", async () => {
    const boards = [group("Succeeded", "pi-1"), group("Held", "pi-2", "pi-3")];
    await setStatus("tidy", { phase: "Halted", approval: "v/rest", boards });
    expect((await bramble("rollout status boardjob/tidy --watch false")).out).toBe("Halted (2 held, 1 succeeded)\n");
    expect((await bramble("rollout approve boardjob/tidy")).out).toContain("stage rest approved");
    expect((await readJob("tidy")).metadata.annotations).toEqual({ "bramble.io/rollout-approved": "v/rest" });

    await setStatus("tidy", { phase: "Running", boards: [group("Succeeded", "pi-1", "pi-2"), group("Ready", "pi-3")] });
    expect((await bramble("rollout status boardjob/tidy")).out).toContain("every reachable board; offline: pi-3\n");
    expect((await bramble("wait boardjob/tidy --for condition=Complete --timeout 0")).code).toBe(1);
    await setStatus("tidy", { phase: "Complete", boards: [group("Succeeded", "pi-1")] });
    expect((await bramble("wait boardjob/tidy --for condition=Complete --timeout 0")).code).toBe(0);
  });

  it("says once that no board is selected", async () => {
    await setStatus("tidy", { phase: "Running", message: "no board is selected", boards: [] });
    expect((await bramble("rollout status boardjob/tidy --watch false")).out).toBe("Running: no board is selected\n");
  });

  it.each([
    { phase: "Halted", boards: [group("Failed", "pi-1"), group("Held", "pi-2")] },
    { phase: "Failed", boards: [group("Failed", "pi-1"), group("Succeeded", "pi-2")] },
  ] satisfies BoardJobStatus[])("fails `rollout status` in the phase $phase", async (status) => {
    await setStatus("tidy", status);
    const said = await bramble("rollout status boardjob/tidy");
    expect(said).toMatchObject({ code: 1, err: expect.stringContaining("has not succeeded on pi-1") });
  });
});

it.each(["logs water", "describe water", "status water", "logs app/water"])(
  "says what to type instead of `%s`",
  async (words) => {
    expect(await bramble(words)).toMatchObject({ code: 1, err: expect.stringContaining("write `boardjob/water`") });
  },
);

it("suspends and resumes a job", async () => {
  await bramble("suspend boardjob/water");
  expect((await readJob("water")).spec.suspend).toBe(true);
  await bramble("resume boardjob water");
  expect((await readJob("water")).spec.suspend).toBeFalsy();
});
