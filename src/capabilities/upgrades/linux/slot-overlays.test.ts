import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { makePod, makeVolume } from "#test/support/client/objects.ts";
import { listDataPaths } from "../board/data-paths.ts";
import { SlotOverlays } from "./slot-overlays.ts";

const copiedPaths = new URL("../../../../firmware-images/slots/usr/lib/bramble-image/copied-paths", import.meta.url);
let root: string;

function write(path: string, text = "data"): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text);
}

function obstacleFor(path: string, readOnly = false): Promise<string | undefined> {
  const containers = [{ name: "main", image: "app", volumeMounts: [{ name: "data", mountPath: "/data", readOnly }] }];
  const pod = makePod("app", { spec: { containers, volumes: [{ name: "data", hostPath: { path } }] } });
  return new SlotOverlays("A", root).findObstacle(listDataPaths([pod], []));
}

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "bramble-overlays-"));
  for (const path of ["/etc/passwd", "/usr/share/x", "/var/log/x", "/var/lib/misc/x", "/srv/x"])
    write(`/system${path}`);
  write("/usr/lib/bramble-image/copied-paths", readFileSync(copiedPaths, "utf8"));
  write("/etc/bramble/copied-paths", "/etc/listed/\r\n");
  write("/data/shared/paths", "/srv\n");
});
afterEach(() => rmSync(root, { recursive: true }));

it.each([
  ["/etc/mosquitto", "/etc/mosquitto/conf.d/users", false, true],
  ["/etc/mosquitto/", "/etc/mosquitto/users", true, true],
  ["/var/lib/misc", "/var/lib/misc/leases", false, true],
  ["/app.db", "/app.db", false, true],
  ["/etc/mosquitto", "/etc/other/users", false, false],
  ["/srv/app", "/srv/app/db", false, false],
  ["/var/lib/app", "/var/lib/app/db", false, false],
  ["/app/data", "/app/data/db", false, false],
  ["/etc/listed/app", "/etc/listed/app/settings", false, false],
  ["/etc/docker", "/etc/docker/daemon.json", false, false],
  ["/etc/passwd", "/etc/passwd", true, false],
  ["/var/log", "/var/log/syslog", false, false],
  ["/", "/etc/mosquitto/users", false, false],
])("the hostPath %s with the file %s, read-only %s, is refused: %s", async (path, file, readOnly, isRefused) => {
  write(`/data/slots/A/changes${file}`);
  const obstacle = await obstacleFor(path, readOnly);
  if (isRefused)
    expect(obstacle).toContain(`${path.replace(/\/$/, "")}, which the pod default/app uses, would stay behind`);
  else expect(obstacle).toBeUndefined();
});

it("names the place of a volume's data that an earlier upgrade has hidden", async () => {
  write("/data/slots/B/changes/usr/share/claims/pv/db");
  const volume = makeVolume("pv", { spec: { local: { path: "/usr/share/claims/pv" } } });
  expect(await new SlotOverlays("A", root).findObstacle(listDataPaths([], [volume]))).toContain(
    "move /data/slots/B/changes/usr/share/claims/pv to a shared directory",
  );
});

it("follows a link from a shared directory into the overlay, and refuses what it cannot read", async () => {
  for (const place of ["", "/data/slots/A/changes"]) write(`${place}/etc/app/db`);
  mkdirSync(join(root, "srv"));
  symlinkSync("../etc/app", join(root, "srv/app"));
  expect(await obstacleFor("/srv/app")).toMatch(/^\/etc\/app, which/);
  symlinkSync("loop", join(root, "srv/loop"));
  expect(await obstacleFor("/srv/loop")).toContain("it cannot tell");
});

it("keeps all files of each replaced overlay, except those of packages", async () => {
  write("/elsewhere/cache/file");
  for (const round of ["1", "2"]) {
    write("/data/slots/B/changes/etc/mosquitto/users", round);
    write("/data/slots/B/changes/usr/bin/haproxy");
    symlinkSync(join(root, "elsewhere"), join(root, "data/slots/B/changes/var"));
    await new SlotOverlays("A", root).clearOtherOverlay();
  }
  await new SlotOverlays("A", root).clearOtherOverlay();
  const kept = join(root, "data/slots/left-behind");
  expect(["1", "2"].map((round) => readFileSync(join(kept, round, "etc/mosquitto/users"), "utf8"))).toEqual(["1", "2"]);
  const paths = ["data/slots/B", "data/slots/left-behind/1/usr/bin", "elsewhere/cache/file"];
  expect(paths.map((path) => existsSync(join(root, path)))).toEqual([false, false, true]);
});
