import { successBody } from "#client/reply.ts";
import type { StateStep } from "../step.ts";

/** Gives a Compose file to each application that the dashboard's form made without one. */
export const formApplications: StateStep = {
  format: 7,
  async migrateState({ transport }) {
    const { adoptApplications } = await import("../form-applications/adopt-applications.ts");
    await adoptApplications(async (request) => successBody(await transport.request(request)));
  },
};
