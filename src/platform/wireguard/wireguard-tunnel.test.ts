import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { silentLogger } from "#lib/logger.ts";
import { runCommand } from "../host/run-command.ts";
import { systemClock } from "../host/system-clock.ts";
import { createWireguardTunnel } from "./wireguard-tunnel.ts";

/** `wg` as AppArmor's profile of that name lets it be: no files but its own, and pipes instead of sockets. */
const confinedWg = `#!/bin/sh
for descriptor in 0 1 2; do
  case $(readlink /proc/$$/fd/$descriptor) in pipe:*) ;; *) exit 13 ;; esac
done
case $1 in
  genkey) printf '%043d=\\n' 7 ;;
  pubkey) sed s/7/8/ ;;
  show) ;;
  set)
    [ "$3 $4" = "private-key /dev/stdin" ] || { echo "fopen: Permission denied" >&2; exit 1; }
    cat "$4" >"$SEEN"
    ;;
esac
`;
const { PATH: path = "" } = process.env;
let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "bramble-wg-"));
  for (const [name, text] of [["wg", confinedWg] as const, ["ip", "#!/bin/sh\n"] as const]) {
    writeFileSync(join(directory, name), text);
    chmodSync(join(directory, name), 0o755);
  }
  process.env["PATH"] = directory + delimiter + path;
  process.env["SEEN"] = join(directory, "seen");
});
afterEach(() => {
  process.env["PATH"] = path;
  rmSync(directory, { recursive: true });
});

it("gives wg its key where it may read no file of ours", async () => {
  const keyPath = join(directory, "wireguard.key");
  const options = { run: runCommand, keyPath, listenPort: 51820, clock: systemClock, log: silentLogger };
  const tunnel = createWireguardTunnel(options);
  await tunnel.open();
  expect(await tunnel.publicKey()).toBe(`${"0".repeat(42)}8=`);
  expect(readFileSync(join(directory, "seen"), "utf8")).toBe(readFileSync(keyPath, "utf8"));
});
