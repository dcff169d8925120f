/** What a bench is told, and where it leaves its results. */
import type { Figure } from "./figures.ts";

export interface BenchRun {
  /** A short run, of about a minute. Its figures are less exact. */
  readonly quick: boolean;
  readonly seconds: number;
  /** Only this part of the bench. */
  readonly only?: string | undefined;
  /** The folder of a Kubernetes API server to measure beside, or its kubeconfig. */
  readonly kubernetes?: string | undefined;
  /** How many boards, unless the bench is to choose. */
  readonly boards?: number | undefined;
  /** The earlier commit that `speed` compares this checkout with. */
  readonly beside: string;
  /** For `fleet`: the numbers of complete boards, their builds, and the least silence before a first connection. */
  readonly sizes?: readonly number[] | undefined;
  readonly builds?: readonly string[] | undefined;
  readonly silenceSeconds?: number;
  /** For disks; removed afterwards. */
  readonly directory: string;
  /** Raw data, for the file that `--out` names. */
  keep(data: unknown): void;
  /** A figure for the same file, from which `record` takes it. */
  report(name: string, figure: Figure): void;
}

/** Whether `--only` leaves the part that is called `name`. */
export function isChosen({ only }: BenchRun, name: string): boolean {
  return only === undefined || name.startsWith(only);
}
