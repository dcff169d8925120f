import { describe, expect, it, vi } from "vitest";
import type { ApiReply, ApiRequest, ApiTransport } from "#api/exchange.ts";
import type { DoctorReport } from "#doctor/finding.ts";
import { UsageError } from "#lib/errors.ts";
import { parseJoinToken } from "#lib/join-token.ts";
import { brambleCommand, connectionTo, programOfBramble } from "#test/support/cli/bramble-command.ts";
import type { AdministratorFiles, CliActions, InitOptions, JoinOptions } from "./cli-actions.ts";

const caSha256 = "0f".repeat(32);
const nowMs = Date.UTC(2026, 10, 21, 10, 0, 0);

/** Secrets as the API server keeps them, in memory. */
class SecretStore implements ApiTransport {
  readonly secrets = new Map<string, unknown>();

  async request({ method, path, body }: ApiRequest): Promise<ApiReply> {
    const root = "/api/v1/namespaces/kube-system/secrets";
    if (method === "POST" && path === root) {
      const { metadata } = body as { metadata: { name: string } };
      this.secrets.set(metadata.name, body);
      return { status: 201, body };
    }
    if (method === "GET" && path === root) return { status: 200, body: { items: [...this.secrets.values()] } };
    if (method === "DELETE" && this.secrets.delete(path.slice(root.length + 1))) return { status: 200, body: {} };
    return { status: 404, body: { kind: "Status", status: "Failure", reason: "NotFound", code: 404 } };
  }

  // biome-ignore lint/correctness/useYield: nothing is watched here
  async *watch(): AsyncGenerator<never> {
    throw new Error("nothing is watched");
  }
}

function bramble(
  line: string,
  actions: Partial<CliActions> = {},
  store: ApiTransport = new SecretStore(),
  debug = false,
) {
  const connect = async () => connectionTo(store, { caSha256 });
  return brambleCommand(line, { actions: { connect, ...actions }, debug, nowMs });
}

const board = { fleet: "home", node: "b2", address: "10.99.0.2", voter: false };

describe("bramble", () => {
  it("succeeds in ending pods where none run, so that the engine can always stop", async () => {
    const endPods = (isRunning: boolean) => bramble("end-pods", { endPods: async () => isRunning });
    expect(await endPods(true)).toMatchObject({ code: 0, out: "The container engine can stop now.\n" });
    expect(await endPods(false)).toMatchObject({ code: 0, out: "bramble does not run here, so no pods were ended.\n" });
  });

  it("founds a fleet with the defaults that the documents promise", async () => {
    let options: InitOptions | undefined;
    const init = async (given: InitOptions) => {
      options = given;
      return { ...board, voter: true };
    };
    const { code, out } = await bramble("init --name b1 --address 10.99.0.1 --data-dir /tmp/b1", { init });
    expect(code).toBe(0);
    expect(options).toEqual({
      name: "b1",
      address: "10.99.0.1",
      dataDir: "/tmp/b1",
      fleet: "bramble",
      podCidr: "10.42.0.0/16",
      serviceCidr: "10.43.0.0/16",
      ports: { api: 6443, mqtt: 8883, wireguard: 51820, telemetry: 8884 },
    });
    expect(out).toContain("bramble run --data-dir /tmp/b1");
  });

  it("joins with the very line that token create prints", async () => {
    const { out } = await bramble("token create --voter");
    const line = /^ {4}bramble (join .*)$/m.exec(out)?.[1] ?? "";
    let options: JoinOptions | undefined;
    const join = async (given: JoinOptions) => {
      options = given;
      return board;
    };
    expect((await bramble(`${line} --label zone=attic --label shelf=2`, { join })).code).toBe(0);
    expect(options).toMatchObject({
      server: "10.99.0.1:6443",
      voter: true,
      labels: { zone: "attic", shelf: "2" },
      token: parseJoinToken(out.split("\n")[0] ?? ""),
    });
  });

  it("keeps a token as a bootstrap token's Secret", async () => {
    const store = new SecretStore();
    const { out } = await bramble("token create --ttl 2h --description kitchen", {}, store);
    const { id, secret } = parseJoinToken(out.split("\n")[0] ?? "");
    const [kept] = store.secrets.values();
    expect(kept).toMatchObject({
      kind: "Secret",
      metadata: { name: `bootstrap-token-${id}`, namespace: "kube-system" },
      type: "bootstrap.kubernetes.io/token",
    });
    const { data } = kept as { data: Record<string, string> };
    expect(Object.fromEntries(Object.entries(data).map(([key, text]) => [key, atob(text)]))).toEqual({
      "token-id": id,
      "token-secret": secret,
      expiration: "2026-11-21T12:00:00Z",
      "usage-bramble-board": "true",
      description: "kitchen",
    });
  });

  it("lists tokens without their secrets, and deletes them", async () => {
    const store = new SecretStore();
    const { out: created } = await bramble("token create --ttl 1d --voter", {}, store);
    const { id, secret } = parseJoinToken(created.split("\n")[0] ?? "");
    const { out: listed } = await bramble("token list", {}, store);
    expect(listed).toMatch(new RegExp(`^${id} +2026-11-22 10:00 UTC +boards and voters$`, "m"));
    expect(listed).not.toContain(secret);
    expect((await bramble(`token delete ${id}`, {}, store)).out).toBe(`token ${id} deleted\n`);
    expect((await bramble("token list", {}, store)).err).toContain("There are no tokens");
  });

  it("prints the kubeconfig or its path, and the version", async () => {
    const kubeconfig = async () => ({ path: "/d/admin.kubeconfig", text: "apiVersion: v1\n" });
    expect((await bramble("kubeconfig", { kubeconfig })).out).toBe("apiVersion: v1\n");
    expect((await bramble("kubeconfig --path", { kubeconfig })).out).toBe("/d/admin.kubeconfig\n");
    for (const words of ["version", "--version", "-V"])
      expect(await bramble(words)).toEqual({ code: 0, out: "bramble 1.2.3\n", err: "" });
  });

  it.each([
    ["snapshot", "backup", "volume save"],
    ["sign-in", "card sign-in"],
    ["reset", "leave", "uninstall"],
    ["backup release", "release"],
  ])("tells %s apart from the commands that sound alike", async (...names) => {
    for (const asked of names) {
      const [, group = ""] = (await bramble(`${asked} --help`)).out.split("Easily confused:");
      for (const name of names) expect(group).toContain(`\n  ${name}  `);
    }
  });

  it("begins its help with everyday commands, and names all commands on two screens", async () => {
    const { code, out } = await bramble("--help");
    expect(code).toBe(0);
    const lines = out.trimEnd().split("\n");
    expect(lines.length).toBeLessThanOrEqual(2 * 24);
    expect(lines.filter((line) => line.length > 80)).toEqual([]);
    expect(out).toMatch(/^Usage: .*\n.*\n\nEveryday commands:\n {2}status /);
    expect(out).toMatch(/^Watch the whole fleet.*:\n.*\bhistory\b/m);
    const shown = lines.flatMap(
      (line) => /^ {2}(\S+) {2}/.exec(line)?.[1] ?? /^ {2}(.*)/.exec(line)?.[1]?.split(/, ?/) ?? [],
    );
    const names = programOfBramble().commands.map((command) => command.name());
    expect(shown.filter(Boolean).sort()).toEqual(names.sort());
    expect(await bramble("help")).toEqual({ code: 0, out, err: "" });
    expect((await bramble("help --all")).out).toMatch(/^ {2}first-boot .*set up this board/m);
  });

  it.each([
    ["token ls", "token list"],
    ["token rm", "token delete"],
    ["alerts rm", "alerts remove"],
    ["image delete", "image remove"],
    ["telemetry remove", "telemetry revoke"],
    ["values rm", "values unset"],
    ["volume trash ls", "volume trash list"],
    ["compose list", "compose ls"],
    ["boards ls", "boards list"],
    ["rm", "delete"],
  ])("takes `%s` for `%s`", async (alias, name) => {
    expect((await bramble(`${alias} --help`)).out).toBe((await bramble(`${name} --help`)).out);
    expect((await bramble(`${alias} --help`)).out).toContain(`Usage: bramble ${name}`);
  });

  it("shows how one command is used, durations as they are typed", async () => {
    const { out } = await bramble("help token create");
    expect(out).toContain("Usage: bramble token create");
    expect(out).toContain("(default: 24h)");
    expect((await bramble("help dashboard")).out).toContain("(default: 12h)");
  });

  it.each(["rest", "resett", "inti", "in", "jion", "uninstal", "re"])(
    "never leads from %s to what changes the board",
    async (word) => {
      expect((await bramble(word)).err).not.toMatch(/did you mean (reset|init|join|uninstall)/i);
    },
  );

  it("names the service where the board has it", async () => {
    const init = async () => ({ ...board, voter: true });
    const started = async (words: string, hasService: boolean) =>
      (await brambleCommand(words, { actions: { init }, hasService })).out;
    expect(await started("init", true)).toContain("\n    systemctl start bramble\n");
    expect(await started("init", false)).toContain("\n    bramble run\n");
    expect(await started("init --data-dir /srv/b", true)).toContain("\n    bramble run --data-dir /srv/b\n");
  });

  it.each([
    ["get pods", {}, "/a:/b"],
    ["get pods --kubeconfig /c", { kubeconfig: "/c" }, "/a:/b"],
    ["get pods --context shed", { context: "shed" }, "/a:/b"],
    // Whoever names a board's data means its fleet.
    ["get pods --data-dir /d", { dataDir: "/d" }, undefined],
  ])("reaches the fleet of KUBECONFIG: %s", async (words, expected, list) => {
    vi.stubEnv("KUBECONFIG", "/a:/b");
    let files: AdministratorFiles | undefined;
    const connect = (given: AdministratorFiles) => {
      files = given;
      return Promise.reject(new UsageError("seen"));
    };
    expect((await bramble(words, { connect })).err).toBe("bramble: seen\n");
    expect(files).toMatchObject(expected);
    expect(files?.kubeconfigList).toBe(list);
    vi.unstubAllEnvs();
  });

  it.each([
    ["nonsense", "unknown command 'nonsense': see `bramble help`"],
    ["delte pod web-0", "did you mean delete?"],
    ["create quota web", "use kubectl (https://kubernetes.io"],
    ["create secret db --from-literal=a=b", "after `secret` comes one of generic, tls, docker-registry"],
    ["up", "did you mean `bramble compose up`?"],
    ["restart web", "did you mean `bramble rollout restart`?"],
    ["taint node b1", "with the file that `bramble kubeconfig --path` names"],
    ["help nosuch", "unknown command 'nosuch'"],
    ["help token nosuch", "unknown command 'nosuch'"],
    ["get", "name a kind of objects, as in `bramble get pods`"],
    ["describe", "name an object, as in `bramble describe pod web-0`"],
    ["cordon", "missing required argument 'board': bramble cordon [options] <board>"],
    ["run web --image=web:1", "to run a container, use `bramble create deployment`"],
    ["init --bogus", "unknown option"],
    ["init --name Kitchen_1", "lower-case letters"],
    ["init --name -x-", "lower-case letters"],
    ["init --address 10.0.0", "IPv4"],
    ["init --address b1.local", "IPv4"],
    ["init --api-port 8883", "--api-port and --mqtt-port are both 8883"],
    ["init --wireguard-port 5353", "is the port of multicast DNS"],
    ["init --api-port 0", "1 to 65535"],
    ["init --mqtt-port 8883x", "--mqtt-port"],
    ["init --pod-cidr 10.42.0.1/16", "--pod-cidr"],
    ["init --pod-cidr 10.42.0.0/30", "--pod-cidr"],
    ["init --service-cidr 10.43.0.0/30", "--service-cidr"],
    ["init --service-cidr 10.42.128.0/20", "overlap"],
    ["init --fleet home/1", "--fleet"],
    ["join", "required option '--token"],
    ["join 10.0.0.1", "--token"],
    [`join 10.0.0.1:99999 --token BR1${caSha256}::abcdef.0123456789abcdef`, "address and port"],
    ["join 10.0.0.1 --token abcdef.0123456789abcdef", "lacks the fleet's CA"],
    ["join 10.0.0.1 --token x", "copy it again"],
    ["join 10.0.0.1 --label zone", "zone=attic"],
    ["join 10.0.0.1 --label node-role.kubernetes.io/voter=", "may not give itself"],
    ["reset --data-dir /tmp/b1", "everything in /tmp/b1"],
    ["run --log-level loud", "debug, info, warn, error"],
    ["run --history 5", "from 100 to 1000000"],
    ["run --history-age soon", "--history-age"],
    ["token create --ttl forever", "24h"],
    ["token create --ttl 0h", "24h"],
    ["token delete x/../y", "6 letters"],
    ["token delete abcdef", "no token abcdef"],
    ["voters add Kitchen_1", "voters list"],
    ["voters list --output xml", "text, json"],
    ["snapshot save", "missing required argument"],
    ["snapshot restore x.snapshot --fleet home/1", "--fleet"],
  ])("answers %j with one line", async (line, expected) => {
    const { code, out, err } = await bramble(line);
    expect({ code, out }).toEqual({ code: expect.toBeOneOf([1, 2]), out: "" });
    expect(err).toContain(expected);
    expect(err).toMatch(/^bramble: [^\n]+\n$/);
  });

  it("says what an action could not do, and where only when asked", async () => {
    const run = () => Promise.reject(new UsageError("there is no Docker engine"));
    expect(await bramble("run", { run })).toMatchObject({ code: 1, err: "bramble: there is no Docker engine\n" });
    const { err } = await bramble("run", { run }, new SecretStore(), true);
    expect(err).toContain("run-cli.test.ts");
  });
});

describe("bramble doctor", () => {
  const finding = { check: "clock", severity: "error", what: "w", why: "y", fix: "f" } as const;
  const note = { ...finding, check: "sd-card", severity: "note" } as const;
  const found = (findings: DoctorReport["findings"]) => ({ examine: async () => ({ findings, applied: [] }) });

  it("ends with the number of findings, notes aside, and never with a signal's code", async () => {
    expect(await bramble("doctor", found([note]))).toMatchObject({
      code: 0,
      out: expect.stringContaining("ready to run"),
      err: "",
    });
    expect(await bramble("doctor", found([finding, note, finding]))).toMatchObject({
      code: 2,
      out: expect.stringContaining("error: w [clock]\n    why: y\n    fix: f\n"),
      err: "2 errors, 1 note\n",
    });
    expect((await bramble("doctor", found(Array(300).fill(finding)))).code).toBe(125);
  });

  it("answers programs with what --fix would mend, and with what it did", async () => {
    const steps = [{ kind: "run" as const, command: ["modprobe", "wireguard"] as const }];
    const applied = [{ check: "clock", steps: ["modprobe wireguard"] }];
    let fix: boolean | undefined;
    const examine: CliActions["examine"] = async (options, progress) => {
      fix = options.fix;
      progress("clock: modprobe wireguard");
      return { findings: [{ ...finding, steps }], applied };
    };
    const { code, out, err } = await bramble("doctor --fix -o json", { examine });
    expect({ code, fix }).toEqual({ code: 1, fix: true });
    expect(JSON.parse(out)).toEqual({ findings: [{ ...finding, fixable: true }], applied, left: 1 });
    expect(err).toBe("fixing clock: modprobe wireguard\n1 error\n");
  });
});
