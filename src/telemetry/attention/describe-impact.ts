import type { Attention } from "#protocol/telemetry/news.ts";

/** Returns the verdicts of the applications concerned, without the parts that the title has already. */
export function describeImpact({ title, impact }: Pick<Attention, "title" | "impact">): string {
  const verdicts = (impact?.split("; ") ?? []).filter((verdict) => !title.startsWith(verdict));
  const shortened = verdicts.map((verdict) => {
    const [state = "", ...reason] = verdict.split(": ");
    // A title and a reason end in the same words, as in "web-1 keeps crashing" and "it keeps crashing".
    const ending = reason.join(": ").split(" ").slice(-2).join(" ");
    return title.includes(ending) ? state : verdict;
  });
  return shortened.length === 0 ? "" : `${shortened.join("; ")}.`;
}
