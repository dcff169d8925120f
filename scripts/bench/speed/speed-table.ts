/** The figures of `speed`, as it prints them and as docs/benchmarks.md shows them. */
import { lastRelease } from "#test/lab/last-release.ts";
import { type Figures, medianText, ratioText, table } from "../figures.ts";

/** The aims beside an earlier build are set against this commit. */
export const aimsCommit = "8dfefc1e";

interface Line {
  readonly figure: string;
  readonly title: string;
  readonly unit: string;
  /** Absent for the earlier commit. */
  readonly peer?: string;
  readonly aim?: string;
}

const processorTime = "its processor time";
const threeSets = `three DaemonSets in ${lastRelease.release}`;

const lines: readonly Line[] = [
  {
    figure: "template",
    title: "a DaemonSet's new template: the voter's processor time for each board",
    unit: "ms",
    aim: "0.5 ×",
  },
  { figure: "writes", title: "replicated writes for each replaced pod", unit: "", aim: "5" },
  {
    figure: "small-board",
    title: "that rollout with the `MemTotal` of a 1 GB Pi",
    unit: "ms",
    peer: "a large board",
    aim: "1 ×",
  },
  {
    figure: "revision",
    title: "a revision of three services: processor time for each board",
    unit: "ms",
    peer: threeSets,
    aim: "1 ×",
  },
  { figure: "revision-writes", title: "its replicated writes", unit: "", peer: threeSets, aim: "1 ×" },
  { figure: "start", title: "a voter's start until its API answers", unit: "ms", aim: "0.7 ×" },
  { figure: "start-processor", title: processorTime, unit: "ms" },
  { figure: "get-pods", title: "`bramble get pods`", unit: "ms", peer: "kubectl 1.34", aim: "1.3 ×" },
  { figure: "get-pods-processor", title: processorTime, unit: "ms", peer: "kubectl 1.34" },
  {
    figure: "first-apply",
    title: "the first apply of kubectl 1.34, three voters like a Pi 3",
    unit: "s",
    aim: "1.5 s",
  },
  { figure: "first-apply-processor", title: "the voters' processor time meanwhile", unit: "ms" },
  { figure: "elections", title: "elections meanwhile", unit: "", aim: "0" },
  {
    figure: "power-on",
    title: "from power-on until ten pods answer, like a Pi 3",
    unit: "s",
    peer: "Docker alone",
    aim: "1.5 ×",
  },
  { figure: "create", title: "pods created a second", unit: "", peer: "Kubernetes 1.34", aim: "1.5 ×" },
  { figure: "create-processor", title: "processor time for each", unit: "ms", peer: "Kubernetes 1.34" },
  { figure: "idle-board", title: "the `bramble` process of an idle board", unit: "MB" },
  { figure: "idle-voter", title: "the same on an only voter", unit: "MB" },
];

/** With `hidesMissing`, it has only the lines that were measured. */
export function speedTable(figures: Figures, commit: string, { hidesMissing = false } = {}): string {
  const rows = lines
    .filter(({ figure }) => !hidesMissing || figure in figures)
    .map(({ figure: name, title, unit, peer = `\`${commit}\``, aim = "" }) => {
      const figure = figures[name];
      return [
        title,
        medianText(figure?.ours, unit),
        `${peer}: ${medianText(figure?.theirs, unit)}`,
        ratioText(figure),
        aim,
      ];
    });
  return table(["", "Bramble", "beside", "ratio", "aim"], rows);
}
