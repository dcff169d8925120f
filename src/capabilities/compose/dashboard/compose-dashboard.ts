/** The editor accepts Compose files, and edits the applied ones. The converter is loaded only when the text is one. */
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { nameKeptSecret, projectLabel } from "../contract/annotations.ts";

const ProjectSection = onDemand(() => import("./project-section.tsx").then((code) => code.ProjectSection));

export const composeDashboard: DashboardExtension = {
  sections: {
    workloadChange: onDemand(() => import("./change-note.tsx").then((code) => code.ChangeNote)),
    workload: ProjectSection,
  },
  isAppliedFromFile: ({ metadata }) => metadata.labels?.[projectLabel] !== undefined,
  format: {
    async open(files) {
      const { composeFileNames, isComposeFile } = await import("../contract/is-compose.ts");
      const name =
        composeFileNames.find((each) => files.has(each)) ?? [...files].find((file) => isComposeFile(...file))?.[0];
      const main = name === undefined ? undefined : files.get(name);
      // The main file counts as compose.yaml, whatever it was called.
      const others = [...files]
        .filter(([other]) => other !== name)
        .map(([other, bytes]) => [other.replace(/^docker-(?=compose\.override)/, ""), bytes] as const);
      return main && { main, beside: new Map(others) };
    },
    async recognize(text) {
      return (await import("../contract/is-compose.ts")).isComposeFile("", new TextEncoder().encode(text));
    },
    async convert(api, text, beside, projectName, namespace) {
      return (await import("./compose-project.ts")).convertPastedProject(api, text, beside, projectName, namespace);
    },
    async reopen(api, place) {
      if (place.resource !== "secrets" || !place.name.endsWith(nameKeptSecret(""))) return undefined;
      return (await import("./compose-project.ts")).reopenProject(api, place);
    },
  },
};
