/** For how long a board's application is down while it is updated over a thin link, beside a global service of Docker Swarm. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { boardPaths } from "#test/lab/lab-names.ts";
import { waitUntil } from "#test/lab/wait-until.ts";
import type { BenchRun } from "./bench-run.ts";
import { type ImageLab, imageOf, secondsOf, stores, upImageLab } from "./image-lab.ts";
import { formSwarm } from "./swarm.ts";

/** The application notes the machine's uptime and its version 20 times a second, in a directory of the board. */
const script = [
  "trap exit TERM",
  "read version </version",
  "while :; do read up _ </proc/uptime; echo $up $version >>/beats/log; sleep 0.05; done",
].join("; ");
const waitMsMax = 600_000;

/** Runs `farm/app:<version>` on b2, with the directory `beats`. Returns without waiting for it. */
type Deploy = (version: number, beats: string) => Promise<unknown>;

export async function rollout({ quick, only, directory, keep, report }: BenchRun): Promise<void> {
  const imageBytes = quick ? 20e6 : 60e6;
  console.log(
    `an update of an image of ${imageBytes / 1e6} MB that keeps its lowest layer, at 5 Mbit/s (goal: ≤ 1/10)`,
  );
  const rows: Record<string, Update> = {};
  for (const [name, prepare] of Object.entries({ bramble, swarm })) {
    if ((only ?? name) !== name) continue;
    await using fleet = await upImageLab(2, [stores.classic], name === "bramble");
    const beats = join(boardPaths(fleet.lab.record.name, "b2").directory, "beats");
    mkdirSync(beats);
    const row = await update(fleet, await prepare(fleet, directory), beats, imageBytes);
    rows[name] = row;
    console.log(
      `  ${name.padEnd(8)} down for ${row.downSeconds.toFixed(2)} s; updated after ${row.seconds.toFixed(0)} s and ${(row.bytes / 1e6).toFixed(1)} MB`,
    );
  }
  const { bramble: ours, swarm: theirs } = rows;
  if (ours && theirs) {
    console.log(`  1/${(theirs.downSeconds / ours.downSeconds).toFixed(0)} of Swarm's time`);
    report("update-down", { ours: [ours.downSeconds], theirs: [theirs.downSeconds] });
    report("update", { ours: [ours.seconds], theirs: [theirs.seconds] });
  }
  keep(rows);
}

interface Update {
  /** From the old version's last beat to the new one's first. */
  readonly downSeconds: number;
  readonly seconds: number;
  readonly bytes: number;
}

async function update(
  { registry, uplink }: ImageLab,
  deploy: Deploy,
  beats: string,
  imageBytes: number,
): Promise<Update> {
  const log = join(beats, "log");
  writeFileSync(log, "");
  const beatsOf = (version: number) =>
    readFileSync(log, "utf8")
      .split("\n")
      .flatMap((line) => (line.endsWith(` ${version}`) ? Number.parseFloat(line) : []));
  const run = async (version: number, count: number) => {
    await deploy(version, beats);
    await waitUntil(`version ${version} runs`, waitMsMax, () => beatsOf(version).length >= count, 250);
  };
  for (const version of [1, 2]) await registry.upload(await imageOf("app", imageBytes, version), `farm/app:${version}`);
  await run(1, 100);
  await uplink.limitTo("5mbit");
  const before = await uplink.sentBytes();
  const seconds = await secondsOf(() => run(2, 1));
  const downSeconds = (beatsOf(2)[0] ?? Number.NaN) - (beatsOf(1).at(-1) ?? Number.NaN);
  return { downSeconds, seconds, bytes: (await uplink.sentBytes()) - before };
}

/** A DaemonSet without any setting for its updates. */
async function bramble({ lab, registry }: ImageLab): Promise<Deploy> {
  return (version, path) => {
    const image = `${registry.host}/farm/app:${version}`;
    const volumeMounts = [{ name: "beats", mountPath: "/beats" }];
    const pod = {
      containers: [{ name: "main", image, command: ["sh", "-c", script], volumeMounts }],
      volumes: [{ name: "beats", hostPath: { path } }],
      imagePullSecrets: [{ name: "farm" }],
      nodeSelector: { "kubernetes.io/hostname": "b2" },
    };
    const labels = { app: "app" };
    const spec = { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: pod } };
    const set = { apiVersion: "apps/v1", kind: "DaemonSet", metadata: { name: "app" }, spec };
    return lab.kubectl(["apply", "-f", "-"], JSON.stringify(set));
  };
}

/** A global service with Swarm's default order of updates, `stop-first`. */
async function swarm({ lab, registry, dockerConfig }: ImageLab, directory: string): Promise<Deploy> {
  await formSwarm(lab);
  writeFileSync(join(directory, "config.json"), dockerConfig);
  const service = (...args: string[]) => lab.docker("b1", "--config", directory, "service", ...args);
  return (version, path) => {
    const image = `${registry.host}/farm/app:${version}`;
    const shared = ["--detach", "--quiet", "--with-registry-auth"];
    if (version > 1) return service("update", ...shared, "--image", image, "app");
    const place = ["--mode", "global", "--constraint", "node.hostname==b2"];
    const mount = ["--mount", `type=bind,source=${path},target=/beats`];
    return service("create", ...shared, "--name", "app", ...place, ...mount, image, "sh", "-c", script);
  };
}
