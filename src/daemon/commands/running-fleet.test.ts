/** The advice that an owner gets after a lost majority. None of it may erase a survivor's volumes. */
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { messageOf } from "#lib/errors.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { createFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { NoMajorityError } from "#replication/ports.ts";
import { foundingFiles } from "./founding-files.ts";
import { newVoterId } from "./new-board.ts";
import { restoreFleet } from "./restore.ts";
import { requireFleetNotRunning } from "./running-fleet.ts";

const address = "127.0.0.1";
const ports = { api: 6443, mqtt: 8883, wireguard: 51820, telemetry: 8884 };
const survivor = await foundingFiles(
  { fleet: "home", node: "b2", address, ports, podCidr: "10.42.0.0/16", voterId: newVoterId("b2"), bootstrap: true },
  await createFleetAuthority("home"),
);

function expectSafeAdvice(text: unknown): void {
  expect(text).not.toMatch(/bramble (reset|leave|uninstall)/);
  expect(/(bramble|systemctl) \w+ \w+/.exec(String(text))?.[0]).toBe("bramble voters recover");
}

describe("after a lost majority", { timeout: 60_000 }, () => {
  it("a restore names the recovery, or else asks only to stop the surviving voter", async () => {
    const { caPem, certificatePem: cert, keyPem: key } = survivor.pki;
    const voter = createServer({ cert, key }, (_, response) => response.end("{}")).listen(0, address);
    await once(voter, "listening");
    const header = { fleet: "home", caPem, apiServers: [`${address}:${(voter.address() as AddressInfo).port}`] };
    const refusal = await requireFleetNotRunning(header, []).catch(messageOf);
    await once(voter.close(), "close");
    expectSafeAdvice(refusal);
    expect(refusal).toMatch(/`systemctl stop bramble`.*--keep-board/);
    await requireFleetNotRunning(header, []);
  });

  it("the survivor's answer names the recovery on itself, and then the restore of a backup", () => {
    const { message } = new NoMajorityError(["b2"], ["b1", "b3"]);
    expectSafeAdvice(message);
    expect(message).toMatch(/as root on b2.*BackupSchedule.*`bramble backup restore fleet`/);
  });

  it("a restore on the survivor itself asks for another board", async () => {
    const dataDir = await mkdtemp(join(tmpdir(), "bramble-survivor-"));
    onTestFinished(() => rm(dataDir, { recursive: true }));
    await new FleetDirectory(dataDir).write(survivor);
    const restoring = restoreFleet({ dataDir, path: "home.snapshot", name: "b2", address, ports }, () => {});
    await expect(restoring).rejects.toThrow(
      "already holds b2 of the fleet home: restore on a board that is in no fleet",
    );
  });

  it("the guide resets no survivor", async () => {
    const guide = await readFile(join(import.meta.dirname, "../../../docs/guides/backup-and-restore.md"), "utf8");
    expectSafeAdvice(/\n## After a lost majority.*?\n## /s.exec(guide)?.[0]);
  });
});
