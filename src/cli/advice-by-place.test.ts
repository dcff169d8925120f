/** Advice fits the machine and the user: a new laptop, the laptop of a fleet, a board, a user without sudo. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { UsageError } from "#lib/errors.ts";
import { findPlace } from "#platform/host/clients/administrator.ts";
import { explainMissingKubeconfig } from "#platform/host/clients/missing-kubeconfig.ts";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";
import type { CliActions } from "./cli-actions.ts";

/** Also the root of the machine. */
let home: string;
const actions: Partial<CliActions> = {
  findPlace: (files) => findPlace(files, home),
  connect: async ({ dataDir }) => Promise.reject(new UsageError(await explainMissingKubeconfig(dataDir, home))),
  examine: async () => ({ findings: [], applied: [] }),
};
const bramble = (line: string) => brambleCommand(line, { actions });

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "bramble-place-"));
  vi.stubEnv("HOME", home);
  vi.stubEnv("KUBECONFIG", join(home, "none"));
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  rmSync(home, { recursive: true });
});

describe("on a new laptop", () => {
  it.each(["status", "get pods"])("%s advises `boards add`", async (line) => {
    const { code, err } = await bramble(line);
    expect([code, err]).toEqual([
      1,
      expect.stringMatching(/^bramble: this machine knows no fleet yet: run `bramble boards add /),
    ]);
    expect(err).not.toMatch(/journalctl|ENOENT/);
  });

  it("the doctor examines the machine, which may be about to become a board", async () => {
    expect((await bramble("doctor")).out).toBe("This board is ready to run bramble.\n");
  });
});

describe("on the laptop of a fleet", () => {
  beforeEach(() => {
    mkdirSync(join(home, ".kube"));
    writeFileSync(join(home, ".kube", "bramble-home.yaml"), "");
  });

  it("the doctor points to the fleet", async () => {
    const err = expect.stringMatching(/this machine is no board: .*`bramble doctor --fleet`.*doctor --local`/);
    expect(await bramble("doctor")).toEqual({ code: 126, out: "", err });
  });

  it.each(["--local", "--fix", "--name b4", "-o json"])("doctor %s examines the machine", async (options) => {
    expect(await bramble(`doctor ${options}`)).toMatchObject({ code: 0, err: "" });
  });
});

describe("on a board", () => {
  it("advises joining a fleet, and then a voter", async () => {
    const dataDir = join(home, "var/lib/bramble");
    mkdirSync(dataDir, { recursive: true });
    expect((await bramble("get pods")).err).toContain("or join one with `bramble join`");
    writeFileSync(join(dataDir, "identity.json"), "{}");
    expect((await bramble("get pods")).err).toContain("run this with sudo on a voter");
  });

  const denied = (path: string) => Object.assign(new Error("EACCES: permission denied"), { code: "EACCES", path });
  const failing = async (line: string, action: string, error: Error, uid = 1000) => {
    vi.spyOn(process as Required<typeof process>, "geteuid").mockReturnValue(uid);
    return (
      await brambleCommand(line, { actions: { hasFleet: async () => true, [action]: () => Promise.reject(error) } })
    ).err;
  };

  it.each([
    ["status", "staticPodProblems", "static-pods.json", ""],
    ["reset --yes", "findLosses", "volumes", ""],
    ["run", "run", "identity.json", ""],
    ["get pods", "connect", "admin.kubeconfig", ", or give --kubeconfig"],
  ])("%s tells an ordinary user to use sudo", async (line, action, file, more) => {
    const error = new UsageError("it cannot be read", { cause: denied(`/var/lib/bramble/${file}`) });
    expect(await failing(line, action, error)).toBe(
      `bramble: only root may use this board's files: run this with sudo${more}\n`,
    );
  });

  it("keeps the message about a user's own file, and advises no sudo to root", async () => {
    const own = new UsageError("notes.yaml cannot be read", { cause: denied("notes.yaml") });
    expect(await failing("get pods", "connect", own)).toBe("bramble: notes.yaml cannot be read\n");
    expect(await failing("get pods", "connect", denied("/var/lib/bramble"), 0)).not.toContain("sudo");
  });
});
