import { afterEach, describe, expect, it, vi } from "vitest";
import { UsageError } from "#lib/errors.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import type { OwnNode, UninstallOptions } from "./cli-actions.ts";

const own: OwnNode = { fleet: "home", node: "b1", voter: true, server: "10.99.0.1:6443", ready: true, reason: "" };

/** Gives one answer after the other, and the last one again and again. */
function answering(...answers: (OwnNode | Error)[]) {
  return async (): Promise<OwnNode> => {
    const answer = answers.length > 1 ? answers.shift() : answers[0];
    if (answer === undefined || answer instanceof Error) throw answer;
    return answer;
  };
}

describe("bramble status with a kubeconfig", () => {
  const web = {
    resource: "deployments",
    name: "web",
    verdict: { state: "Down", reason: "shed is offline" },
    ready: 1,
    desired: 1,
    addresses: [],
    offlineBoards: [],
  };
  const body = {
    applications: ["shop", "team"].map((namespace) => ({ ...web, namespace })),
    attention: [],
    claims: [],
  };
  const api = { request: async () => ({ status: 200, body }), watch: () => expect.unreachable() };
  const status = (line: string, hasFleet: boolean) =>
    brambleCommand(line, {
      actions: { connect: async () => connectionTo(api), hasFleet: async () => hasFleet, ownNode: answering(own) },
    });
  afterEach(() => vi.unstubAllEnvs());

  it("shows the fleet's applications, or those of one namespace", async () => {
    const { code, out } = await status("status --kubeconfig home.yaml", true);
    expect([code, out]).toEqual([0, expect.stringMatching(/^The fleet home answers.*\nshop .*\nteam /s)]);
    expect((await status("status --kubeconfig home.yaml -n team", true)).out).not.toContain("shop");
  });

  it("uses the kubeconfig in the user's home", async () => {
    const actions = {
      connect: async () => connectionTo(api),
      findUserKubeconfig: async () => "/home/anna/.kube/config",
    };
    expect((await brambleCommand("status", { actions })).out).toContain("The fleet home answers");
  });

  it("follows KUBECONFIG, except on a board or when it waits for one", async () => {
    vi.stubEnv("KUBECONFIG", "home.yaml");
    expect((await status("status", false)).out).toContain("The fleet home answers");
    expect((await status("status", true)).out).toContain("b1 is a voter");
    expect((await status("status --wait 5s", false)).out).toContain("b1 is a voter");
    expect((await status("status --wait 5s --kubeconfig home.yaml", true)).err).toContain("leave out --kubeconfig");
  });
});

describe("bramble status", () => {
  it("says that the board is Ready", async () => {
    const { code, out } = await brambleCommand("status", { actions: { ownNode: answering(own) } });
    expect(out).toBe("b1 is a voter of the fleet home (asked 10.99.0.1:6443), and Ready.\n");
    expect(code).toBe(0);
  });

  it("fails at once with the reason where it is not to wait", async () => {
    const ownNode = answering({ ...own, voter: false, ready: false, reason: "the engine is away" });
    const { code, err } = await brambleCommand("status", { actions: { ownNode } });
    expect(err).toContain("b1 is a board of the fleet home (asked 10.99.0.1:6443), but not Ready: the engine is away");
    expect(code).toBe(1);
  });

  it.each([
    ["NetworkUnavailable", 0],
    ["Ready", 1],
  ] as const)("shows a fault of the condition %s with its remedy, and ends with %i", async (condition, status) => {
    const row = {
      part: "mesh",
      reason: "Down",
      message: "it is down",
      remedy: "set it up",
      condition,
      since: "2026-01-01T00:00:00Z",
    };
    const { code, out } = await brambleCommand("status", {
      actions: { ownNode: answering(own), ownHealth: async () => [row] },
    });
    expect(out).toContain("mesh, since 2026-01-01T00:00:00Z [Down]\n    why: it is down\n    fix: set it up\n");
    expect([code, out.includes("and Ready")]).toEqual([status, status === 0]);
  });

  it("shows what the boards write a day, the largest first", async () => {
    const writes = [
      { node: "b1", disk: "sda", bytesPerDay: 120e6, measuredSeconds: 600 },
      { node: "b2", disk: "mmcblk0", bytesPerDay: 4.4e9, measuredSeconds: 86_400 },
    ];
    const ownNode = answering({ ...own, overview: { applications: [], attention: [], claims: [], writes } });
    expect((await brambleCommand("status", { actions: { ownNode } })).out).toMatch(
      /^b2 +4\.4 GB a day to mmcblk0, measured over 24h\nb1 +120 MB a day to sda, measured over 10m$/m,
    );
  });

  it("lists applications and problems without their control characters, and still ends with 0", async () => {
    const web = { namespace: "default", resource: "deployments", name: "web", ready: 0, desired: 2 };
    const problem = { id: "a", title: "web \u001b[2Jcrashes", advice: "Read its log.", since: "2026-01-01T00:00:00Z" };
    const overview: OwnNode["overview"] = {
      applications: [
        {
          ...web,
          verdict: { state: "Down", reason: "shed is\noffline" },
          addresses: ["http://web.home/"],
          offlineBoards: [],
        },
      ],
      attention: [{ ...problem, severity: "critical" }],
      claims: [],
    };
    const { code, out } = await brambleCommand("status", { actions: { ownNode: answering({ ...own, overview }) } });
    expect(out).toMatch(/^default +app\/web +0\/2 +Down: shed is offline +http:\/\/web\.home\/$/m);
    expect(out).toMatch(/^critical: web +\[2Jcrashes\n {4}Read its log\.$/m);
    expect(code).toBe(0);
  });

  it("shows an upgrade until all boards are done", async () => {
    const shown = async (done: number) => {
      const upgrade = { version: "1.1.0", target: "program", phase: "Running", done, total: 3, message: "" };
      const overview = { applications: [], attention: [], claims: [], upgrade };
      return (await brambleCommand("status", { actions: { ownNode: answering({ ...own, overview }) } })).out;
    };
    expect(await shown(1)).toContain("\n\nUpgrade to 1.1.0: Running, 1 of 3 boards done\n");
    expect(await shown(3)).not.toContain("Upgrade");
  });

  it("names manifests of static pods that have a problem", async () => {
    const staticPodProblems = async () => ["/etc/bramble/pods/web.yaml: metadata.name is missing"];
    const { code, err } = await brambleCommand("status", { actions: { ownNode: answering(own), staticPodProblems } });
    expect(err).toBe("static pods: /etc/bramble/pods/web.yaml: metadata.name is missing\n");
    expect(code).toBe(0);
  });

  it("waits, and says each reason once", async () => {
    const away = new UsageError("no voter answers");
    const late = { ...own, ready: false, reason: "starting" };
    const ownNode = answering(away, away, late, late, own);
    const { code, out, err } = await brambleCommand("status --wait 30s", { actions: { ownNode } });
    expect(err.split("\n").filter((line) => line !== "")).toHaveLength(2);
    expect(out).toContain("and Ready");
    expect(code).toBe(0);
  });

  it("gives up after the time that it was given", async () => {
    const ownNode = answering(new UsageError("no voter answers"));
    const { code, err } = await brambleCommand("status --wait 30s", { actions: { ownNode } });
    expect(err).toContain("bramble: no voter answers; see journalctl -u bramble");
    expect(code).toBe(1);
  });
});

describe("bramble uninstall", () => {
  it("is told twice", async () => {
    const { code, err } = await brambleCommand("uninstall --purge", {});
    expect(err).toContain("including volumes: confirm with --yes");
    expect(code).toBe(1);
  });

  it("says what it does, and whether anything is left", async () => {
    const asked: UninstallOptions[] = [];
    const uninstall = async (options: UninstallOptions, progress: (line: string) => void) => {
      asked.push(options);
      progress("stopping the service");
    };
    const { out, err } = await brambleCommand("uninstall --yes --data-dir /tmp/b1", { actions: { uninstall } });
    expect(asked).toEqual([{ dataDir: "/tmp/b1", purge: false, keepsData: false }]);
    expect(err).toBe("stopping the service\n");
    expect(out).toBe("Bramble is removed from this board; its data stays in /tmp/b1.\n");
  });
});
