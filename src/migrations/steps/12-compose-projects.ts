/** Gives each Compose project its Project. */
import { successBody } from "#client/reply.ts";
import type { StateStep } from "../step.ts";

export const composeProjects: StateStep = {
  format: 7,
  async migrateState({ transport }) {
    const { createProjects } = await import("../compose-projects/create-projects.ts");
    await createProjects(async (request) => successBody(await transport.request(request)));
  },
};
