import { Tabs } from "./page.tsx";

const tabs = [
  { to: { view: "added", name: "deploy" }, words: "Image" },
  { to: { view: "added", name: "deploy", path: ["compose"] }, words: "Compose file" },
  { to: { view: "added", name: "sources", path: ["new"] }, words: "Repository" },
  { to: { view: "added", name: "deploy", path: ["yaml"] }, words: "YAML" },
  { to: { view: "added", name: "board-jobs", path: ["new"] }, words: "Job" },
] as const;

/** The tabs that join the ways to deploy an application. */
export function DeployTabs({ current }: { readonly current: (typeof tabs)[number]["words"] }) {
  return <Tabs label="Deploy from" tabs={tabs} current={current} />;
}
