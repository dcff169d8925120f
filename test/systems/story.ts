/** What a user does with new boards, step by step. Each step builds on those before it, and is checked on every board. */
import { writeFileSync } from "node:fs";
import { expect } from "vitest";
import { eventually, type Fleet, timeoutSeconds } from "./fleet.ts";
import { greedy, guest, hardened, lateService, limited, nodePortOf, site, web, webOnlyPolicy } from "./manifests.ts";
import type { System } from "./systems.ts";
import type { Board } from "./virtual-machine.ts";

const install = ({ engine }: Board) =>
  `/release/install.sh --wait ${timeoutSeconds}${engine === "docker" ? "" : ` --engine ${engine}`}`;
const evictionThresholdMebibytes = 300;

export const story: Readonly<Record<string, (fleet: Fleet) => Promise<void>>> = {
  "boots its own kernel, with cgroup v2 and AppArmor": (fleet) =>
    onEach(fleet, async ({ run, hasMemoryCgroup, hasUfw }) => {
      await eventually(() => run("systemctl is-system-running --wait"), "running");
      expect((await run("cat /sys/fs/cgroup/cgroup.controllers")).includes("memory")).toBe(hasMemoryCgroup);
      expect(await run("cat /sys/module/apparmor/parameters/enabled")).toBe("Y\n");
      if (hasUfw) await run("ufw allow ssh && ufw --force enable");
    }),

  async "installs the release and its packages, and founds or joins a fleet"(fleet) {
    const [first, ...others] = fleet.boards;
    expect(await first.run(install(first))).toMatch(/is a voter of the fleet .* and Ready/);
    await followFirewallAdvice(first);
    writeFileSync(fleet.kubeconfig, await first.run("cat /var/lib/bramble/admin.kubeconfig"), { mode: 0o600 });
    for (const board of others) {
      const token = /BR1\S+/.exec(await first.run("bramble token create"))?.[0];
      const output = await board.run(`${install(board)} --join ${first.address} --token ${token}`);
      expect(output).toMatch(/is a board of the fleet .* and Ready/);
      await followFirewallAdvice(board);
    }
  },

  "runs a Deployment": (fleet) =>
    onEach(fleet, async (board) => {
      await board.run(`${board.engine} load --input /release/hello.tar`);
      await apply(fleet, `${web(board)}---\n${guest(board)}`);
      await eventually(() => fleet.kubectl(`get deployment web-${board.name}`), " 1/1 ");
    }),

  "keeps a file in a claim": (fleet) =>
    onEach(fleet, async ({ name }) => {
      await eventually(() => fleet.kubectl(`get pod guest-${name}`), /1\/1 +Running/);
      await eventually(() => fleet.inPod(`guest-${name}`, `echo ${name} >/notes/board && cat /notes/board`), name);
    }),

  "lets a pod without new privileges signal its own processes": (fleet) =>
    onEach(fleet, (board) => expectOwnSignals(fleet, board)),

  "reaches Services by name and by node port": expectServices,

  "carries pods' traffic over the kernel's WireGuard": (fleet) =>
    onEach(fleet, async ({ run }) => {
      expect(await run("ip -brief link show type wireguard")).toContain("bramble");
      if (fleet.boards.length > 1) expect(await run("wg show all transfer")).toMatch(/\t[1-9]\d{3,}\t[1-9]\d{3,}$/m);
    }),

  async "enforces a NetworkPolicy"(fleet) {
    await apply(fleet, webOnlyPolicy);
    await betweenAll(fleet, async (from, to) => {
      const address = await ask(fleet, `get service web-${to.name} -o jsonpath={.spec.clusterIP}`);
      // 143: ended by `timeout`, because nothing answered.
      const attempt = `busybox timeout 10 wget -qO- http://${address}/; echo status $?`;
      await eventually(() => inNetworkOf(from, "guest", attempt), "status 143");
      await eventually(() => inNetworkOf(from, "web", attempt), helloFrom(to));
    });
    await ask(fleet, "delete --ignore-not-found networkpolicy web-only");
  },

  async "installs HAProxy for the first Ingress, and serves it"(fleet) {
    await apply(fleet, fleet.boards.map(site).join("---\n"));
    await expectSites(fleet);
  },

  "kills a container above its memory limit, or says that it cannot": (fleet) =>
    onEach(fleet, async (board) => {
      const pod = `limited-${board.name}`;
      await apply(fleet, limited(board));
      await eventually(() => fleet.kubectl(`logs ${pod}`), "50000 100000");
      const containerId = `get pod ${pod} -o jsonpath={.status.containerStatuses[0].containerID}`;
      await exceedLimitUnwatched(
        board,
        (await eventually(() => fleet.kubectl(containerId), /./)).replace("docker://", ""),
      );
      const reason = `get pod ${pod} -o jsonpath={.status.containerStatuses[0].state.terminated.reason}`;
      expect(await eventually(() => fleet.kubectl(reason), /./)).toBe(
        board.hasMemoryCgroup ? "OOMKilled" : "Completed",
      );
      expect(await ask(fleet, `logs ${pod}`)).toContain("50000 100000");
      if (!board.hasMemoryCgroup) expect(await board.run("bramble doctor || true")).toContain("cgroup_enable=memory");
    }),

  "shows boards and pods in kubectl top": (fleet) =>
    onEach(fleet, async ({ name }) => {
      await eventually(() => fleet.kubectl(`top node ${name}`), / [1-9]\d*m .* [1-9]\d*Mi /);
      await eventually(() => fleet.kubectl(`top pod guest-${name}`), / [1-9]\d*m +([89]|1\d)Mi/);
    }),

  async "keeps its pods through a restart of bramble, and follows Services afterwards"(fleet) {
    await onEach(fleet, async ({ run, engine }) => {
      const containers = await run(`${engine} ps --quiet`);
      await run(`echo 'evictionHard: memory.available<${evictionThresholdMebibytes}Mi' >>/etc/bramble/config.yaml`);
      await run(`systemctl restart bramble && bramble status --wait ${timeoutSeconds}s`);
      expect(await run(`${engine} ps --quiet`)).toBe(containers);
      if (engine !== "podman") return;
      await run(`systemctl restart bramble-podman && bramble status --wait ${timeoutSeconds}s`);
      expect(await run("podman ps --quiet")).toBe(containers);
    });
    for (const to of fleet.boards) {
      await apply(fleet, lateService(to));
      await onEach(fleet, (from) => eventually(() => fetchIn(from, "late"), helloFrom(to)));
    }
  },

  "repairs flushed rules and a frozen name server, and has no fault to report": (fleet) =>
    onEach(fleet, async (board) => {
      await board.run(
        "for table in bramble bramble-services; do nft delete table ip $table; done; pkill -STOP -x unbound",
      );
      await eventually(() => fetchIn(board, "late"), /hello/);
      await eventually(() => board.run("bramble status"), /^(?!.*This board has).*and Ready\./s);
    }),

  async "brings everything back after a reboot"(fleet) {
    await onEach(fleet, async ({ run }) => {
      const bootId = "cat /proc/sys/kernel/random/boot_id";
      const before = (await run(bootId)).trim();
      await run("systemd-run --on-active=1 --timer-property=AccuracySec=1 systemctl reboot");
      await eventually(() => run(bootId), new RegExp(`^(?!${before})`));
    });
    await expectServices(fleet);
    await expectSites(fleet);
    await onEach(fleet, async ({ name }) => {
      expect(await eventually(() => fleet.inPod(`guest-${name}`, "cat /notes/board"), /./)).toBe(`${name}\n`);
    });
  },

  "evicts the greediest pod when memory is short": (fleet) =>
    onEach(fleet, async (board) => {
      const available = Number(await board.run("awk '/^MemAvailable/ { print int($2 / 1024) }' /proc/meminfo"));
      expect(available).toBeGreaterThan(evictionThresholdMebibytes);
      await apply(fleet, greedy(board, available - evictionThresholdMebibytes / 2));
      const status = `get pod greedy-${board.name} -o jsonpath={.status.reason}:{.status.message}`;
      await eventually(() => fleet.kubectl(status), "Evicted:The node was low on resource: memory");
      expect(await ask(fleet, `get pod guest-${board.name}`)).toContain("Running");
    }),
};

export async function expectOwnSignals(fleet: Fleet, system: System): Promise<void> {
  await apply(fleet, hardened(system));
  const printed = await eventually(() => fleet.kubectl(`logs hardened-${system.name}`), "status");
  expect(printed).toMatch(/^(containers|docker)-default.*\n.*\/busybox\nstatus 143\n$/);
}

async function onEach({ boards }: Fleet, check: (board: Board) => Promise<unknown>): Promise<void> {
  await Promise.all(boards.map(check));
}

/** From each board to each, itself too. */
function betweenAll(fleet: Fleet, check: (from: Board, to: Board) => Promise<unknown>): Promise<void> {
  return onEach(fleet, async (from) => {
    for (const to of fleet.boards) await check(from, to);
  });
}

/** Without validation, for which kubectl would fetch all schemas from an emulated board. */
async function apply(fleet: Fleet, manifest: string): Promise<void> {
  await ask(fleet, "apply --validate=false --openapi-patch=false -f -", manifest);
}

/** Runs kubectl until it succeeds: a busy emulator can miss its time limit for a connection. */
function ask(fleet: Fleet, line: string, input?: string): Promise<string> {
  return eventually(() => fleet.kubectl(line, input), "");
}

function helloFrom({ name }: Board): string {
  return ` on ${name}, to `;
}

/**
 * Runs a line of shell with a pod's network and files, its resolver among them. `kubectl exec` would take an emulated fleet ten
 * times as long.
 */
function inNetworkOf({ run }: Board, pod: "guest" | "web", line: string): Promise<string> {
  const program = pod === "web" ? "^httpd -f" : "^busybox dd if";
  return run(`nsenter --target "$(pgrep --oldest --full '${program}')" --net --mount /bin/sh -c '${line}'`);
}

function fetchIn(board: Board, service: string): Promise<string> {
  return inNetworkOf(board, "guest", `busybox timeout 30 wget -qO- http://${service}/`);
}

function expectServices(fleet: Fleet): Promise<void> {
  return betweenAll(fleet, async (from, to) => {
    await eventually(() => fetchIn(from, `web-${to.name}`), helloFrom(to));
    await eventually(() => fleet.curl(`http://${from.address}:${nodePortOf(to)}/`), helloFrom(to));
  });
}

function expectSites(fleet: Fleet): Promise<void> {
  return betweenAll(fleet, (from, to) =>
    eventually(() => fleet.curl("--header", `Host: ${to.name}.example.org`, `http://${from.address}/`), helloFrom(to)),
  );
}

/** Lets the doctor open ufw, and types the further commands that it prints. */
async function followFirewallAdvice({ hasUfw, run }: Board): Promise<void> {
  if (!hasUfw) return;
  const advice = async () => (await run("bramble doctor || true")).match(/ufw (route )?allow [\w ,:/.-]*\w/g) ?? [];
  const commands = await advice();
  expect(commands, "the doctor's commands for ufw").not.toEqual([]);
  expect(await run("bramble doctor --fix || true")).toContain("fixed firewall: ufw allow in on bramble0");
  // The ports that a board can do without are left to its owner.
  await run((await advice()).join(" && ") || "true");
  expect(await advice()).toEqual([]);
}

/** Makes the pod `limited` fill its memory. Its shim or conmon is frozen until its cgroup is gone, and so misses the kill. */
async function exceedLimitUnwatched({ run, engine }: Board, id: string): Promise<void> {
  await run(`set -e
    process=/proc/$(${engine} inspect --format '{{.State.Pid}}' ${id})
    watcher=$(sed -n 's/^PPid://p' $process/status)
    group=/sys/fs/cgroup$(sed -n 's/^0:://p' $process/cgroup)
    trap 'kill -CONT $watcher' EXIT
    kill -STOP $watcher
    touch $process/root/go
    timeout ${timeoutSeconds} sh -c "while [ -d $group ]; do sleep 1; done"`);
}
