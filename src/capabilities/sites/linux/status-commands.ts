/** Makes `bramble status` show the board's site while the fleet does not answer. */
import type { CommandSet } from "#cli/command-set.ts";
import { describeSiteStatus } from "../cli/site-status.ts";
import type { BoardAnswer } from "../contract/board-summary.ts";

interface SiteStatusActions {
  askSite(dataDir: string): Promise<readonly BoardAnswer[]>;
}

export const siteStatusCommands: CommandSet<SiteStatusActions> = {
  actions: { askSite: async (dataDir) => (await import("./ask-site.ts")).askSite(dataDir) },
  extend: (actions) => ({
    async statusWithoutFleet(dataDir) {
      const answers = await actions.askSite(dataDir);
      return answers.length === 0 ? undefined : describeSiteStatus(answers, Date.now());
    },
  }),
};
