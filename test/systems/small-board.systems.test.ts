/** A board with 512 MB and no swap is a fleet's only voter, with 15 pods, an Ingress and an open dashboard. */
import { randomBytes } from "node:crypto";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { packageMin } from "#scripts/releasing/package-min.ts";
import { sampleImageName, writeSampleImage } from "#scripts/sample-image.ts";
import { Browser } from "#test/dashboard/browser.ts";
import { eventually, type Fleet, fleetOn, timeoutSeconds } from "./fleet.ts";
import { site, web } from "./manifests.ts";
import { cacheDirectory, prepareSystem } from "./prepare-system.ts";
import { buildRelease, writeReleaseDisk } from "./release-disk.ts";
import { chosenFleets } from "./systems.ts";
import { type Board, boardOn, layLan, removeLan, startMachine } from "./virtual-machine.ts";

const system = chosenFleets(process.env["BRAMBLE_SYSTEMS"] || "debian-13")
  .flat()
  .reduce((first) => first);
const { engine } = system;
const lan = "bramble-systems-small";
const logs = join(cacheDirectory, "logs");
const pods = 15;
const deployment = `web-${system.name}`;
const nextVersion = `${packageMin}.1`;
const nextImage = "bramble/hello:2";
const nextImageBytes = 50e6;
/** An emulated board starts slowly. The story waits for 7/8 of this time. */
const trialSeconds = 180;

/** Keeps the least memory that was available, in kB. It starts no program, which would be slow under emulation. */
const noteLeastMemory = `least=999999; while :; do
  { read -r _; read -r _; read -r _ now _; } </proc/meminfo
  [ $now -ge $least ] || { least=$now; echo $least >/run/least-memory; }
  read -r -t 1 <> /run/never
done`;

describe(`512 MB on ${system.name}`, () => {
  const scratch = mkdtempSync(join(tmpdir(), "bramble-small-"));
  let switchOff = async () => {};
  let board: Board;
  let fleet: Fleet;
  let browser: Browser | undefined;
  let page: Page;

  const shown = async () => (await page.locator("body").textContent()) ?? "";
  const visit = () => fleet.curl("--header", `Host: ${system.name}.example.org`, `http://${board.address}/`);
  /** A busy emulator can miss a command's time limit for a connection. */
  const ask = (line: string) => eventually(() => board.run(line), "");
  const containers = () => board.run(`${engine} ps --quiet | sort`);

  async function expectAllWell(after: string): Promise<void> {
    const counts = "{.status.replicas}/{.status.updatedReplicas}/{.status.availableReplicas}";
    await eventually(
      () => fleet.kubectl(`get deployment ${deployment} -o jsonpath=${counts}`),
      `${pods}/${pods}/${pods}`,
    );
    await eventually(visit, "hello");
    await eventually(shown, new RegExp(`${deployment}[^]*${pods} ?(/|of) ?${pods}`));
    const leastMb = Math.round(Number(await board.run("cat /run/least-memory")) / 1_024);
    console.log(`${after}: never less than ${leastMb} MB available\n${await board.run("free -m")}`);
    expect(await board.run("grep oom_kill /proc/vmstat")).toBe("oom_kill 0\n");
    expect(await board.run("journalctl --grep 'code=(killed|dumped)' --output cat || true")).not.toMatch(/\.service/);
    expect(await ask("bramble events")).not.toMatch(/Evict|MemoryPressure/);
    // Events are lost when the upgrade restarts the only voter.
    expect(await board.run("journalctl --unit bramble --output cat")).not.toContain("InsufficientMemory");
  }

  beforeAll(async () => {
    mkdirSync(logs, { recursive: true });
    const release = join(scratch, "release");
    const [prepared] = await Promise.all([prepareSystem(system), buildRelease([system], release, packageMin)]);
    await buildRelease([system], join(release, "next"), nextVersion);
    await writeSampleImage(
      join(release, "next.tar"),
      { busybox: prepared.busybox, architecture: system.architecture },
      { name: nextImage, files: [{ name: "data", mode: 0o644, content: randomBytes(nextImageBytes) }] },
    );
    const files = { ...prepared, releaseDisk: join(scratch, "disk"), consoleLog: join(logs, "small.console") };
    await writeReleaseDisk(files.releaseDisk, release, system, prepared);
    await layLan(lan, [system]);
    switchOff = await startMachine(lan, system, files, ["-m", "512", "-smp", "2"]);
    board = boardOn(lan, system, prepared);
    fleet = fleetOn(lan, [board], join(scratch, "kubeconfig"));
    await eventually(() => board.run("systemctl is-system-running --wait"), "running");
    await board.run(`mkfifo /run/never && echo '${noteLeastMemory}' >/run/note && systemd-run bash /run/note`);
    await board.run(`systemctl set-environment BRAMBLE_TRIAL_SECONDS=${trialSeconds}`);
    await board.run(
      `/release/install.sh --engine ${engine} --wait ${timeoutSeconds} && ${engine} load --input /release/hello.tar`,
    );
    writeFileSync(fleet.kubeconfig, await board.run("cat /var/lib/bramble/admin.kubeconfig"), { mode: 0o600 });
  });

  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    writeFileSync(join(logs, "small.journal"), (await board?.run("journalctl; bramble events").catch(messageOf)) ?? "");
    await switchOff();
    await removeLan(lan);
    rmSync(scratch, { recursive: true, force: true });
  });

  it("kills no process through a rollout with a new image and an upgrade", async () => {
    expect(await board.run("free -m")).toMatch(/^Mem: +4\d\d .*\nSwap: +0 /m);
    const link = /https:\S+#\S+/.exec(await ask("bramble dashboard"))?.[0] ?? "";
    browser = await Browser.open({ networkNamespace: `/run/netns/${lan}` });
    ({ page } = await browser.page());
    page.setDefaultTimeout(timeoutSeconds * 1_000);
    await page.goto(link);
    await page.getByRole("button", { name: "Sign in" }).click();
    await eventually(shown, system.name);
    const manifests = `${web(system, pods)}---\n${site(system)}`;
    await eventually(() => fleet.kubectl("apply --validate=false --openapi-patch=false -f -", manifests), "");
    await expectAllWell(`${pods} pods`);

    await ask("bramble image load /release/next.tar");
    const next = { name: "web", image: nextImage, imagePullPolicy: "IfNotPresent" };
    const patch = JSON.stringify({ spec: { template: { spec: { containers: [next] } } } });
    await eventually(() => fleet.kubectl(`patch deployment ${deployment} -p ${patch}`), "patched");
    await eventually(
      () => board.run(`${engine} ps --all --quiet --filter ancestor=${sampleImageName} | wc -l`),
      /^0$/m,
    );
    await expectAllWell("the rollout");

    const before = await containers();
    await board.run("cp -r /release/next . && bramble release keygen farm && bramble release sign next --key farm.key");
    await ask("bramble upgrade trust farm.pub");
    await ask("bramble upgrade --to next");
    await eventually(() => board.run("bramble get nodes"), `bramble.${nextVersion}`);
    await expectAllWell("the upgrade");
    expect(await containers()).toBe(before);
  });
});
