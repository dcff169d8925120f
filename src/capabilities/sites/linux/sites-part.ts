/** The board's part in its site: pods with standbys, and its answer to `bramble status` on the other boards. */
import { agentExtensionList, jobSummariesFeed } from "#agent/agent-services.ts";
import { standbyClaimsService } from "#capabilities/volumes/contract/standby-claims.ts";
import { optional } from "#lib/parts/part-service.ts";
import { definePart, type RunningPart } from "#platform/board/board-part.ts";
import { sitesExtension } from "../board/agent-extension.ts";
import { startSummaryPort } from "./summary-port.ts";

export const sitesPart = definePart({
  name: "sites",
  needs: { claims: optional(standbyClaimsService), jobs: jobSummariesFeed },
  gives: { extension: agentExtensionList },
  start(context) {
    let summaries: RunningPart | undefined;
    return {
      extension(host) {
        const extension = sitesExtension(host, {
          claims: context.services.claims,
          lacksLeader: context.lacksLeader,
          openDecisions: async (callbacks) =>
            (await import("./decision/open-site-decisions.ts")).openSiteDecisions(context, callbacks),
        });
        summaries = startSummaryPort(context, {
          listPods: extension.listPods,
          listJobs: () => context.services.jobs.value(),
          listServices: host.context.services,
          credentials: context.board.credentials,
        });
        return extension;
      },
      stop: () => summaries?.stop(),
    };
  },
});
