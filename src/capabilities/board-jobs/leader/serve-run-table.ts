/** Serves `…/boardjobs/<name>/runs` from this voter's memory. */
import { ApiError } from "#api/api-error.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { encodeJsonLine } from "#protocol/json-lines.ts";
import { boardJobResource } from "../contract/board-job.ts";
import { buildRunTable, runsSubresource, type TableSources } from "../contract/run-table.ts";

export function runTablePlugin(sources: Omit<TableSources, "withLogs">): ApiPlugin {
  return {
    streamedSubresources: [
      {
        resource: boardJobResource,
        name: runsSubresource,
        async open({ objects }, target, query, signal) {
          const job = await objects.get(boardJobResource, target, signal);
          const table = buildRunTable(job, { ...sources, withLogs: query.get("logs") === "true" });
          const named = query.get("board");
          const boards = table.boards.filter(({ board }) => named === null || board === named);
          if (named !== null && boards.length === 0)
            throw ApiError.badRequest(`the job ${target.name} is not for the board ${named.slice(0, 253)}`);
          return async (client) => {
            await client.write(encodeJsonLine({ ...table, boards }));
            client.end();
          };
        },
      },
    ],
  };
}
