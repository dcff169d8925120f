/** Makes the manual's page from the table of all that expires or grows. */
import { assert } from "#lib/assert.ts";
import { lifetimeGroups } from "#lib/lifetimes.ts";

type Row = { readonly what: string; readonly how: string } & Readonly<Record<string, string | number>>;

const headings: Readonly<Record<keyof typeof lifetimeGroups, string>> = {
  renewing: "Renews itself",
  warning: "Warns before its end",
  ending: "Ends on purpose, or never",
  bounded: "Grows up to a limit",
};

const introduction = `# What expires or grows

A fleet needs no visit. Warnings are problems in \`bramble status\` and the dashboard, and become [alerts](guides/monitoring.md#alerts).
[After a long time](operations.md#after-a-long-time) says how you get back in. This page is generated from \`src/lib/lifetimes.ts\` by
\`node scripts/lifetimes-docs.ts\`.

Passwords and certificates of other systems, such as registries, git servers, webhooks and a shared broker, are not watched.
`;

const timeUnits = [
  { name: "year", ms: 365 * 86_400_000 },
  { name: "day", ms: 86_400_000 },
  { name: "hour", ms: 3_600_000 },
  { name: "minute", ms: 60_000 },
];

export function lifetimesDocument(): string {
  const sections = Object.entries(headings).map(([group, heading]) => {
    const rows: readonly Row[] = Object.values(lifetimeGroups[group as keyof typeof headings]);
    const lines = rows.map((row) => `| ${row.what} | ${fillIn(row)} |`);
    return [`## ${heading}`, "", "| what | how |", "|---|---|", ...lines, ""].join("\n");
  });
  return [introduction, ...sections].join("\n");
}

function fillIn(row: Row): string {
  return row.how.replace(/\{(\w+)\}/g, (_, name: string) => {
    const figure = row[name];
    assert(typeof figure === "number", `the row of ${row.what} has the figure ${name}`);
    return formatFigure(name, figure);
  });
}

function formatFigure(name: string, figure: number): string {
  if (name === "criticalMs") return figure === 0 ? "at the end" : `in the last ${formatDuration(figure)}`;
  if (name.endsWith("Ms")) return formatDuration(figure);
  if (name.endsWith("Bytes")) return formatSize(figure);
  return name.endsWith("Percent") ? `${figure} %` : figure.toLocaleString("en");
}

function formatDuration(ms: number): string {
  const unit = timeUnits.find((each) => ms >= each.ms) ?? { name: "second", ms: 1_000 };
  const count = Math.round(ms / unit.ms);
  return `${count} ${unit.name}${count === 1 ? "" : "s"}`;
}

function formatSize(bytes: number): string {
  if (bytes % 1e9 === 0) return `${bytes / 1e9} GB`;
  if (bytes % 1e6 === 0) return `${bytes / 1e6} MB`;
  if (bytes % 1e3 === 0) return `${bytes / 1e3} kB`;
  return bytes >= 2 ** 20 ? `${bytes / 2 ** 20} MiB` : `${bytes / 2 ** 10} KiB`;
}
