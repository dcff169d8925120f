/** Gives the system's NTP client its servers, in a file of Bramble's own. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import type { Command } from "#platform/host/child-process.ts";
import { commandSucceeds } from "#platform/host/run-command.ts";
import type { Setter } from "../board/ports.ts";
import {
  readText,
  removeFile,
  replaceFile,
  restoreFile,
  type System,
  savedFileSchema,
  saveFile,
} from "./system-files.ts";

interface TimeClient {
  readonly path: string;
  readonly reload: Command;
  /** Prints the names of the servers in use, between spaces or commas. */
  readonly list: Command;
  render(servers: readonly string[]): string;
}

const units = ["systemd-timesyncd", "chrony"] as const;
const heading = "# Written by Bramble for a BoardSettings.\n";

const clients: Readonly<Record<(typeof units)[number], TimeClient>> = {
  "systemd-timesyncd": {
    path: "etc/systemd/timesyncd.conf.d/bramble.conf",
    reload: ["systemctl", "restart", "systemd-timesyncd"],
    list: ["timedatectl", "show-timesync", "--property=SystemNTPServers", "--value"],
    render: (servers) => `${heading}[Time]\nNTP=\nNTP=${servers.join(" ")}\n`,
  },
  chrony: {
    path: "etc/chrony/sources.d/bramble.sources",
    reload: ["chronyc", "reload", "sources"],
    list: ["chronyc", "-c", "-N", "sources", "-a"],
    render: (servers) => heading + servers.map((server) => `server ${server} iburst\n`).join(""),
  },
};

const changeSchema = z.object({ unit: z.enum(units), before: savedFileSchema });

export function timeServersSetter({ root, run }: System): Setter<readonly string[], z.infer<typeof changeSchema>> {
  const lacksClient = "neither systemd-timesyncd nor chrony runs there: install systemd-timesyncd";

  async function findUnit() {
    if (!existsSync(join(root, "run/systemd/system"))) return undefined;
    for (const unit of units) if (await commandSucceeds(run, ["systemctl", "is-active", "--quiet", unit])) return unit;
    return undefined;
  }

  async function findDifference(servers: readonly string[]): Promise<string | undefined> {
    const unit = await findUnit();
    if (unit === undefined) return lacksClient;
    const { path, list, render } = clients[unit];
    const wanted = servers.length === 0 ? undefined : render(servers);
    if ((await readText(join(root, path))) !== wanted) return `/${path} does not have these time servers`;
    const used = (await run(list)).split(/[\s,]+/);
    const missing = servers.find((server) => !used.includes(server));
    return missing && `${unit} does not use the time server ${missing}`;
  }

  return {
    effect: "harmless",
    changeSchema,
    findObstacle: async () => ((await findUnit()) === undefined ? lacksClient : undefined),
    async plan(servers) {
      const unit = await findUnit();
      if (unit === undefined) throw new Error(lacksClient);
      if ((await findDifference(servers)) === undefined) return undefined;
      return { unit, before: await saveFile(join(root, clients[unit].path)) };
    },
    async apply(servers, { unit, before: { path } }) {
      if (servers.length === 0) await removeFile(path);
      else await replaceFile(path, clients[unit].render(servers), 0o644);
      await run(clients[unit].reload);
    },
    findDifference,
    async undo({ unit, before }) {
      await restoreFile(before);
      // A client that does not run reads the file when it starts.
      await commandSucceeds(run, clients[unit].reload);
    },
  };
}
