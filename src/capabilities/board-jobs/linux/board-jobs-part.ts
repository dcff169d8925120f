import { agentExtensionList, jobSummariesFeed, jobsMarkFeed, streamServersList } from "#agent/agent-services.ts";
import { StreamRefusal } from "#agent/streams/stream-refusal.ts";
import { replyWithText } from "#agent/streams/stream-servers.ts";
import { runHoldsService } from "#capabilities/volumes/contract/run-holds.ts";
import { definePart } from "#platform/board/board-part.ts";
import { ownTimeZone } from "#platform/host/own-time-zone.ts";
import { type BoardJobsExtension, boardJobsExtension } from "../board/agent-extension.ts";

export const boardJobsPart = definePart({
  name: "board-jobs",
  needs: { mark: jobsMarkFeed, summaries: jobSummariesFeed, holds: runHoldsService },
  gives: { extension: agentExtensionList, streams: streamServersList },
  start({ board, services: { mark, summaries, holds } }) {
    let jobs: BoardJobsExtension | undefined;
    const time = { isSure: () => board.time.certainMs !== undefined, zoneName: ownTimeZone };
    const onMark = (next: string | undefined) => {
      if (next !== mark.value) mark.send(next);
    };
    return {
      extension(host) {
        jobs = boardJobsExtension(host, { time, holds, onMark });
        summaries.send(jobs.summarize);
        return jobs;
      },
      streams: {
        async boardJobRuns(stream, { known }) {
          if (jobs === undefined) throw new StreamRefusal("Unavailable", "the board is still starting");
          await replyWithText(stream, jobs.handIn(known));
        },
      },
      stop: board.time.onChange(() => jobs?.timeChanged()),
    };
  },
});
