/** A home with a voter on a cable, which is a lab's board, and the system of `wifi-system.ts` with its router. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { join as joinWords, quote } from "shlex";
import { messageOf } from "#lib/errors.ts";
import { runTool } from "#scripts/releasing/run-tool.ts";
import type { Lab } from "#test/lab/lab.ts";
import { boardAddress, lanNamespace } from "#test/lab/lab-names.ts";
import { addVisitor } from "#test/lab/lan.ts";
import { bridge } from "#test/lab/link-shape.ts";
import { type Fleet, fleetOn } from "./fleet.ts";
import { cacheDirectory, type PreparedSystem } from "./prepare-system.ts";
import { writeReleaseDisk } from "./release-disk.ts";
import { boardOn, onLan, sshArguments, startMachine } from "./virtual-machine.ts";
import { routerHost, wifiSystem } from "./wifi-system.ts";

export interface WifiHome extends AsyncDisposable {
  readonly lab: Lab;
  readonly fleet: Fleet;
  /** The address on the LAN that ends in `host`. */
  addressOf(host: number): string;
  /** Runs a line of shell as root, in the router's network or in the board's. Both work while the Wi-Fi does not. */
  onRouter(line: string): Promise<string>;
  onBoard(line: string): Promise<string>;
  /** Runs the release's `bramble` on a laptop on the LAN. */
  onLaptop(...words: string[]): Promise<string>;
  /** Cuts the power of the board, and so of the router, and switches both on again. */
  cutPower(): Promise<void>;
  readonly release: string;
}

const logs = join(cacheDirectory, "logs");

/** Plugs the router into the lab's LAN, and switches it and the board on. Its files are in `scratch`. */
export async function openWifiHome(
  lab: Lab,
  prepared: PreparedSystem,
  release: string,
  scratch: string,
): Promise<WifiHome> {
  const lan = lanNamespace(lab.record.name);
  const addressOf = (host: number) => boardAddress(lab.record.subnet, host);
  const system = { ...wifiSystem, kernelOptions: [`systemd.setenv=LAN=${addressOf(0).replace(/\.0$/, "")}`] };
  const port = `port${system.host}`;
  await addVisitor(lab.record);
  await onLan(lan, ["ip", "-batch", "-"], `tuntap add dev ${port} mode tap\nlink set ${port} master ${bridge} up\n`);

  const files = {
    ...prepared,
    ownDisk: join(scratch, "disk"),
    releaseDisk: join(scratch, "release.img"),
    consoleLog: join(logs, `${system.name}.console`),
  };
  mkdirSync(logs, { recursive: true });
  await runTool(["cp", "--sparse=always", prepared.disk, files.ownDisk]);
  await writeReleaseDisk(files.releaseDisk, release, system, prepared);
  const switchOn = () => startMachine(lan, system, files, ["-m", "512", "-smp", "2"]);
  let switchOff = await switchOn();

  // `boards add` runs the ssh that it finds in the path.
  const ssh = `#!/bin/sh\nexec /usr/bin/ssh ${joinWords([...sshArguments(prepared)])} "$@"\n`;
  writeFileSync(join(scratch, "ssh"), ssh, { mode: 0o755 });
  const laptop = ["env", `PATH=${scratch}:${process.env["PATH"]}`, `HOME=${scratch}`, `KUBECONFIG=${lab.kubeconfig}`];
  const router = boardOn(lan, system, prepared, addressOf(routerHost));
  return {
    lab,
    fleet: fleetOn(lan, [router], lab.kubeconfig),
    release,
    addressOf,
    onRouter: router.run,
    onBoard: (line) => router.run(`nsenter --target 1 --net sh -c ${quote(line)}`),
    onLaptop: (...words) => onLan(lan, [...laptop, join(release, `bramble-linux-${process.arch}`), ...words]),
    async cutPower() {
      await switchOff();
      switchOff = await switchOn();
    },
    async [Symbol.asyncDispose]() {
      writeFileSync(join(logs, `${system.name}.journal`), await router.run("journalctl").catch(messageOf));
      await switchOff();
    },
  };
}
