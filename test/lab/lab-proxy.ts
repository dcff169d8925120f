/** Debian's tinyproxy at the provider of a lab's sites. It asks for a password, and connects only to port 443. */
import { spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { enterNamespace, runIn } from "./in-namespace.ts";
import { labDirectory, lanNamespace, publicAddress } from "./lab-names.ts";
import type { LabRecord } from "./lab-record.ts";
import { waitUntil } from "./wait-until.ts";

export const labProxy = { address: publicAddress(254), port: 3128, user: "shop", password: "s3cret-0f-proxy" };

/** `hosts` are the names that the proxy resolves, as in `/etc/hosts`. The proxy ends with the lab. */
export async function startLabProxy(lab: LabRecord, hosts: string): Promise<void> {
  const { address, port, user, password } = labProxy;
  const file = (name: string) => join(labDirectory(lab.name), name);
  const settings = [
    `Listen ${address}`,
    `Port ${port}`,
    `BasicAuth ${user} ${password}`,
    "ConnectPort 443",
    `LogFile "${file("proxy.log")}"`,
  ];
  writeFileSync(file("proxy.conf"), `${settings.join("\n")}\n`);
  writeFileSync(file("proxy.hosts"), `${hosts}\n`);
  const script = `mount --bind ${file("proxy.hosts")} /etc/hosts && exec tinyproxy -d -c ${file("proxy.conf")}`;
  const [program = "", ...enter] = enterNamespace(lanNamespace(lab.name));
  spawn(program, [...enter, "unshare", "--mount", "sh", "-c", script], { stdio: "ignore" }).unref();
  const listen = () => runIn(lanNamespace(lab.name))(["ss", "-Htln", `sport = ${port}`]);
  await waitUntil(`tinyproxy listens (see ${file("proxy.log")})`, 30_000, async () => (await listen()) !== "");
}
