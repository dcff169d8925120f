/** The text of docs/benchmarks.md. A figure that a record lacks is shown as not measured. */
import { type Figure, type Figures, medianText, notMeasured, ratioText, table } from "../figures.ts";
import { aimsCommit, speedTable } from "../speed/speed-table.ts";
import { differencesTable } from "./differences-section.ts";
import { fleetTables } from "./fleet-section.ts";
import { type BenchRecord, figuresOf, type Records } from "./record-file.ts";

export function benchmarksDocument({ main, working, fleet, images, demo }: Records): string {
  const figures = figuresOf(main);
  return `# Benchmarks

${provenance(main)} Nothing was measured on a real Raspberry Pi.

A figure is the median of its rounds, and the contestants take turns. A *ratio* is Bramble's figure divided by the other one: the
median of the rounds' ratios, with the lowest and the highest in brackets. One MB is 10⁶ bytes.

\`npm run bench -- record\` measures anew and writes this page. [Running the benchmarks](../scripts/bench/README.md) has the setup,
the methods and their limits.

## Memory

All programs of a [lab](lab.md) board at rest: Bramble, the engine and their helpers, without the applications. In brackets is
their own memory. The rest are pages of their files, which the kernel can drop and read again.

${memoryTable(figures)}

Podman's figures are without its service, which [runs only on demand](decisions/podman.md).

## An idle fleet

Three boards with three pods and 50 Services, beside an empty Docker Swarm of three, for two minutes. *Written* counts Bramble,
its tunnels and the engine.

${idleTable(figures)}

## Speed

The rollouts run on 200 simulated boards of one voter. Boards [like a Pi 3](lab.md#boards-like-a-raspberry-pi) have its share of a
processor, its memory and a card that stalls. After the power cut, Docker alone restarts ten containers with a network. Ten clients
create the pods, which no scheduler binds. Aims beside an earlier build are set against \`${aimsCommit}\`.

${speedTable(figures, main?.beside ?? aimsCommit)}

## Loss of the leader

The time until the next write is committed, with three voters and three members of etcd at their default timeouts. A paused leader
keeps its connections open but silent, as a cut link would.

${comparison("etcd", "ms", { "leader killed": figures["leader-killed"], "leader paused": figures["leader-paused"] })}

## Loss of a board

One board of three loses its power, once. The nine pods tolerate its loss for no time.

${comparison("Swarm", "s", { "until all replicas run again": figures["board-lost"] })}

Errors for a Service's client on another board: ${medianText(figures["board-lost-errors"]?.ours, "s")}.

## Updates

One board updates an image of 20 MB over a link of 5 Mbit/s, once. The DaemonSet and Swarm's global service have their default
settings, so Swarm stops the application before it downloads.

${comparison("Swarm", "s", { "the application is down": figures["update-down"], "the update takes": figures["update"] })}

## Differences

These figures are from a run of their own: \`npm run bench -- record-images\`.
${provenance(images)}

All IP bytes of a metered site's uplink, until the new version runs. Two lines and all dates change in a layer of real files.
xdelta3 has both versions, and its figure is the patch alone. Boards of \`b857c232\` take no differences yet, so that row has
today's code with their executable as its base.

${differencesTable(figuresOf(images))}

On boards like a Pi 3, the sender's process grows by ${medianText(figuresOf(images)["memory: sender"]?.ours, "MB")} meanwhile, and the receiver's by ${medianText(figuresOf(images)["memory: receiver"]?.ours, "MB")}.

## A working board

These figures are from a run of their own: \`npm run bench -- record-working\`.
${provenance(working)}

The board has ten pods, three exec probes every 10 s and an hourly CronJob. Each minute, one pod logs a line, one sends a reading
through an MqttBridge, and one appends to a claim, which the voter copies every 5 minutes. A day is computed from five minutes
and one run of the CronJob. Written bytes include the file system's journal, but not the system's log.

${workingTable(figuresOf(working))}

Most of a run's bytes are the journal's, because the engine and Bramble flush when a pod starts and ends. So a CronJob that runs
each minute wears a card, and a loop in one pod does not.

## A large fleet

These figures are from a run of their own: \`npm run bench -- record-fleet\`.
${provenance(fleet)}

The largest fleet that has run had 48 complete boards, three of them voters. Bytes are IP bytes in both directions, and a month
is computed from 15 minutes. The rollout changes one variable of a DaemonSet behind a Service, on a quarter of the
boards at a time. Each site's uplink has a delay of 50 ms each way, and the first connection follows all that silence.

${fleetTables(figuresOf(fleet))}

## From a clone to the demo

These figures are from a run of their own: \`npm run bench -- record-demo\`.
${provenance(demo)}

${comparison("`npm pack` of `b857c232`", "s", { "processor time of `npm run demo` in a fresh clone": figuresOf(demo)["first demo"] })}

The second time takes ${medianText(figuresOf(demo)["second demo"]?.ours, "s")}.

[Further benchmarks](../scripts/bench/README.md#the-other-benchmarks) print their figures when you run them.
`;
}

function provenance(record: BenchRecord | undefined): string {
  if (record === undefined) return "No run is recorded.";
  const { date, commit, machine, load } = record;
  const { cores, architecture, processor } = machine;
  const busy =
    load > cores ? " **Other programs kept the machine busy, so times are too long and ratios are rough.**" : "";
  return `Commit \`${commit}\` was measured on ${date}, on ${cores} cores (${architecture}, ${processor}).
The load average before the run was ${load.toFixed(1)}.${busy}`;
}

function comparison(peer: string, unit: string, rows: Readonly<Record<string, Figure | undefined>>): string {
  const cells = (figure?: Figure) => [
    medianText(figure?.ours, unit),
    medianText(figure?.theirs, unit),
    ratioText(figure),
  ];
  return table(
    ["", "Bramble", peer, "ratio"],
    Object.entries(rows).map(([title, figure]) => [title, ...cells(figure)]),
  );
}

function memoryTable(figures: Figures): string {
  const engines = ["Podman of Debian 13", "Podman of Debian 12", "Docker of Debian 13", "Docker of Debian 12"];
  const boards = {
    idle: "a board without pods",
    process: "its `bramble` process",
    withPods: "a board with ten pods",
    voter: "a fleet's only voter",
  };
  const cell = (name: string) =>
    name in figures
      ? `${medianText(figures[name]?.ours, "MB")} (${medianText(figures[`${name}, own`]?.ours)})`
      : notMeasured;
  const rows = Object.entries(boards).map(([key, title]) => [
    title,
    ...engines.map((engine) => cell(`${engine}: ${key}`)),
  ]);
  return table(["", ...engines], rows);
}

function idleTable(figures: Figures): string {
  const rows = [
    ["Bramble's leader", "leader", "ours"],
    ["a board", "board", "ours"],
    ["a board with `--metered`", "metered board", "ours"],
    ["Swarm's manager", "leader", "theirs"],
    ["a worker", "board", "theirs"],
  ] as const;
  const cells = rows.map(([title, role, whose]) => [
    title,
    ...["written", "sent", "received"].map((what) => medianText(figures[`${role}: ${what}`]?.[whose])),
  ]);
  return table(["", "bytes written", "bytes sent a second", "bytes received a second"], cells);
}

function workingTable(figures: Figures): string {
  const engines = ["Podman of Debian 13", "Docker of Debian 13"];
  const rows = {
    "working board, a day": "written in a day",
    "working board, a run": "written by one run of the CronJob",
    "working board, a run of a BoardJob": "the same as a BoardJob",
    "its voter, a day": "written by the voter in a day",
    "between runs": "memory of the whole board",
    "during a run": "the same during a run, at most",
  };
  const cells = Object.entries(rows).map(([key, title]) => [
    title,
    ...engines.map((engine) => medianText(figures[`${engine}: ${key}`]?.ours, "MB")),
  ]);
  return table(["", ...engines], cells);
}
