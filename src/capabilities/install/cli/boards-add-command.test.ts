/** What `boards add` does about boards that fail. test/install/boards-add.install.test.ts runs it on real systems. */

import { expect, it, vi } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { demoApiPlugin } from "#capabilities/demo/leader/api-plugin.ts";
import { withKeyChange } from "#capabilities/upgrades/contract/release-trust.ts";
import { administrator, TestApi } from "#test/support/apiserver/test-api.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { type BoardShell, LinkError, type ShellRequest } from "./board-shell.ts";
import type { KnownFleet } from "./plan.ts";

const aptUrl = "https://example.org/bramble/";
const ownerKey = { text: `RW${"A".repeat(54)}`, secretPath: "bramble.key" };
const piFacts = "kernel=Linux\nmachine=aarch64\nbits=64\nhostName=shed\nsystemd=yes\ndpkg=/usr/bin/dpkg\n";

/** A board that answers the first script with `facts`, and the installer by `install`. */
function shellOf(
  facts: string,
  install: (script: string) => { status: number; output: string } = () => ({ status: 0, output: "" }),
): BoardShell {
  return {
    address: "",
    run: async (script) => (script.includes("bash /var/cache") ? install(script) : { status: 0, output: facts }),
    send: async () => ({ status: 0, output: "" }),
    close() {},
  };
}

function boardsAdd(
  boards: string | readonly string[],
  openBoardShell: (request: ShellRequest) => Promise<BoardShell>,
  {
    flags = [],
    known = [],
    api,
  }: { flags?: readonly string[]; known?: readonly KnownFleet[]; api?: ApiTransport } = {},
) {
  const words = [
    "boards",
    "add",
    "--release",
    "release",
    ...flags,
    "--",
    ...(typeof boards === "string" ? boards.split(" ") : boards),
  ];
  const release = { version: "1.2.3", aptUrl, filesFor: async () => [], async [Symbol.asyncDispose]() {} };
  return brambleCommand(words, {
    actions: {
      openBoardShell,
      findKnownFleets: async () => known,
      openInstallRelease: async () => release,
      hasTerminal: () => false,
      findOwnerKey: async () => ownerKey,
      saveKubeconfig: async () => "home.yaml",
      ...(api && { connect: async () => connectionTo(api) }),
    },
  });
}

it.each([
  [["-v"], "is not a board's address"],
  [["pi@shed; ls"], "is not a board's address"],
  [[""], "is not a board's address"],
  [["pi@shed:2222"], "write ssh://pi@shed:2222"],
  [["Shed=pi@shed"], '"Shed" is not a name'],
  [["a=pi@shed", "b=pi@shed"], "pi@shed is given twice"],
])("refuses %j before it connects", async (boards, message) => {
  const { code, err } = await boardsAdd(boards, () => expect.unreachable());
  expect(err).toContain(message);
  expect(code).toBe(1);
});

it("names each board with its own cause", async () => {
  const { code, err } = await boardsAdd(
    "pi@off ssh://pi@old:2222 pi@locked pi@fe80::1%eth0 pi@full",
    async ({ destination, sudoPassword }) => {
      if (destination === "pi@off") throw new LinkError("it cannot be reached");
      if (destination === "pi@locked") await sudoPassword(false);
      if (destination === "pi@fe80::1%eth0") return shellOf(`${piFacts}identity={\nca=00`);
      if (destination === "pi@full")
        return shellOf(piFacts, () => ({
          status: 1,
          output: "▸ release\n  fine\n▸ program\nNo space left\u001b[2J\n",
        }));
      return shellOf(piFacts.replace("bits=64", "bits=32"));
    },
  );
  expect(err).toContain("bramble: pi@off: it cannot be reached\n");
  expect(err).toContain("bramble: ssh://pi@old:2222: it runs a 32-bit system");
  expect(err).toContain("bramble: pi@locked: sudo asks for a password");
  expect(err).toContain("bramble: pi@fe80::1%eth0: its /var/lib/bramble/identity.json is damaged");
  expect(err).toContain("bramble: pi@full: No space left [2J\n");
  expect(code).toBe(1);
});

it.each([
  ["stays away", 1],
  ["loses its link again and again", Number.POSITIVE_INFINITY],
])("gives up on a board that %s in mid-install, and says how to continue", async (_, connectionsMax) => {
  let connections = 0;
  const lose = () => {
    throw new LinkError("Broken pipe");
  };
  const { code, err } = await boardsAdd("pi@shed", async () => {
    connections += 1;
    return connections > connectionsMax ? lose() : shellOf(piFacts, lose);
  });
  expect(connections).toBeGreaterThan(1);
  expect(err).toContain("bramble: pi@shed: it lost its link (Broken pipe); when it is back, run this command again");
  expect(code).toBe(1);
});

it.each([
  ["init", "pi@shed could not found the fleet: fix the problem, or leave that board out"],
  ["status --wait", "pi@shed has founded the fleet, but could not finish"],
])("tells whether the founder may be left out after bramble %s has failed", async (command, advice) => {
  const scripts: string[] = [];
  const run = async (script: string) => {
    scripts.push(script);
    return script.includes(command) ? { status: 1, output: "the disk is full" } : { status: 0, output: piFacts };
  };
  const { code, err } = await boardsAdd("shed=pi@shed hall=pi@hall", async () => ({ ...shellOf(piFacts), run }));
  expect(err).toContain("bramble: pi@shed: the disk is full\n");
  expect(err).toContain(advice);
  expect(scripts.filter((script) => script.includes(" --name "))).toHaveLength(1);
  expect(code).toBe(1);
});

it("founds no second fleet for a mistyped --fleet", async () => {
  const known = [{ fleet: "home", caSha256: "aa", path: "home.yaml", isChosen: true }];
  const flags = ["--kubeconfig", "home.yaml", "--fleet", "hoem"];
  const { err } = await boardsAdd("pi@shed", () => expect.unreachable(), { flags, known });
  expect(err).toContain("home.yaml is for the fleet home, not hoem");
});

it.each([
  ["may not create tokens", { ...administrator, groups: ["system:authenticated"] }, 0],
  ["may create tokens, but not list the voters", administrator, 1],
])("installs nothing for a user who %s", async (_, user, refusalsExpected) => {
  const known = [{ fleet: "home", caSha256: "aa", path: "shop.yaml", isChosen: true }];
  const real = (await TestApi.open(1)).api.asTransport(user);
  const refuse = vi.fn(async () => ({ status: 403, body: {} }));
  const api: ApiTransport = {
    watch: () => expect.unreachable(),
    request: (request) => (request.path.endsWith("/selfsubjectaccessreviews") ? real.request(request) : refuse()),
  };
  const open = async () => shellOf(piFacts, () => expect.unreachable());
  const { code, err } = await boardsAdd("pi@shed", open, { known, api });
  expect(err).toContain("bramble: the user of shop.yaml may not add boards to the fleet home");
  expect(refuse).toHaveBeenCalledTimes(refusalsExpected);
  expect(code).toBe(1);
});

it("installs nothing for a demo", async () => {
  const known = [{ fleet: "demo", caSha256: "aa", path: "demo.yaml", isChosen: true }];
  const demo = await TestApi.open(1, undefined, undefined, { addPlugins: () => [demoApiPlugin(async () => {})] });
  const open = async () => shellOf(piFacts, () => expect.unreachable());
  const { err } = await boardsAdd("pi@shed", open, { known, api: demo.api.asTransport(administrator) });
  expect(err).toContain("bramble: the demo cannot add or remove boards");
});

it("gives the installer the release's apt repository", async () => {
  const { err } = await boardsAdd("pi@shed", async () => shellOf(piFacts, (script) => ({ status: 1, output: script })));
  expect(err).toContain(`--apt-url ${aptUrl}`);
});

it.each([
  ["before the reboot", "", "its boot ID cannot be read"],
  ["after it was told to reboot", "bootId=1\n", "it has not rebooted"],
])("does not take a missing boot ID %s for a reboot", async (_, bootId, message) => {
  const findings = [{ check: "cgroup-memory", severity: "error", what: "", fix: "reboot" }];
  let facts = piFacts + bootId;
  const run = async (script: string) => {
    if (script === "systemctl reboot") facts = piFacts;
    return { status: 0, output: script.startsWith("bramble doctor") ? JSON.stringify({ findings }) : facts };
  };
  const { err } = await boardsAdd("pi@shed", async () => ({ ...shellOf(piFacts), run }), { flags: ["--yes"] });
  expect(err).toContain(`bramble: pi@shed: ${message}`);
});

it.each([
  ["advises a copy of the key when it finishes an interrupted founding", ownerKey.text, true],
  ["gives no advice on a key that the fleet does not trust", `RW${"B".repeat(54)}`, false],
])("%s", async (_, trusted, isAdvised) => {
  const trust = withKeyChange(undefined, { list: JSON.stringify({ serial: 1, keys: [trusted] }) });
  const answers = Object.entries({
    releasetrust: trust,
    voters: { fleet: "home", term: 1, leaderApi: "10.0.0.1:6443", voters: [], invited: [] },
    nodes: { items: [] },
  });
  const facts = `${piFacts}identity={"fleet":"home","node":"shed","voterId":"1"}\nca=aa`;
  const run = async (script: string) => {
    const [, answer] = answers.find(([word]) => script.includes(word)) ?? [];
    return { status: 0, output: answer === undefined ? facts : JSON.stringify(answer) };
  };
  const { out, code } = await boardsAdd("pi@shed", async () => ({ ...shellOf(facts), run }));
  expect(out.includes("Your key bramble.key signs this fleet's upgrades. Keep a copy")).toBe(isAdvised);
  expect(code).toBe(0);
});
