/** Compares the facts of Bramble with those of Docker Compose. */
import { type KnownDifference, knownDifferences } from "./known-differences.ts";
import type { Facts, ProjectFacts } from "./observe.ts";
import type { Project } from "./projects.ts";

export interface Comparison {
  /** `PROJECT/SERVICE at STAGE` */
  readonly place: string;
  /** `FACT: DOCKER'S VALUE → BRAMBLE'S VALUE`, or undefined if both are equal. */
  readonly difference: string | undefined;
  /** The row of the guide that explains the difference. */
  readonly known: KnownDifference | undefined;
}

export interface Sides {
  readonly docker: ProjectFacts;
  readonly bramble: ProjectFacts;
  /** The output of `bramble apply`. */
  readonly output: string;
}

/** Returns one comparison for each fact of each service. */
export function compareFacts(project: Project, stage: string, { docker, bramble, output }: Sides): Comparison[] {
  return Object.keys({ ...docker, ...bramble }).flatMap((service) => {
    const place = `${project.name}/${service} at ${stage}`;
    const keys = Object.keys(project.services[service] ?? {});
    const expected = docker[service] ?? {};
    const found = bramble[service] ?? {};
    return listComparableFacts(expected, found).map((name) => {
      if (expected[name] === found[name]) return { place, difference: undefined, known: undefined };
      const difference = `${name}: ${expected[name] ?? "none"} → ${found[name] ?? "none"}`;
      const known = knownDifferences.find(
        (each) =>
          each.difference.test(difference) &&
          (each.place?.test(place) ?? true) &&
          (each.keys?.some((key) => keys.includes(key)) ?? true) &&
          output.includes(each.warning ?? ""),
      );
      return { place, difference, known };
    });
  });
}

function listComparableFacts(expected: Facts, found: Facts): string[] {
  if (Object.keys(expected).length <= 1 || Object.keys(found).length <= 1) return ["state"];
  // Recorded answers may come from a machine with the other version of cgroups.
  const hasOtherCgroups = expected["cgroup version"] !== found["cgroup version"];
  return Object.keys({ ...expected, ...found }).filter((name) => {
    if (name.startsWith("is seen by ")) return name in expected && name in found;
    return !(hasOtherCgroups && name.startsWith("cgroup "));
  });
}

/** One line for each difference that the guide does not explain, with its places. */
export function listUnexplained(comparisons: readonly Comparison[]): string[] {
  const unexplained = comparisons.filter(({ difference, known }) => difference !== undefined && known === undefined);
  return [...Map.groupBy(unexplained, ({ difference }) => difference)].map(([difference, same]) => {
    const places = same.slice(0, 3).map(({ place }) => place);
    return `${difference} (${places.join(", ")}${same.length > 3 ? ` and ${same.length - 3} more` : ""})`;
  });
}
