/** Serves the charts to those who may read the topics of boards, or of the application's pods. */
import { ApiError } from "#api/api-error.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { chartsPath, chartsQuerySchema, type ReadCharts } from "../../contract/charts.ts";

export function chartsRoutePlugin(read: ReadCharts): ApiPlugin {
  return {
    filteredRoutes: {
      async [chartsPath]({ query, requireList }) {
        const asked = chartsQuerySchema.safeParse(query).data;
        if (asked === undefined)
          throw ApiError.badRequest("give a range (hour, day or month), and a board or a namespace, type and name");
        if ("board" in asked) await requireList({ group: "", resource: "nodes" }, "");
        else await requireList({ group: "", resource: "pods" }, asked.namespace);
        return read(asked, asked.range);
      },
    },
  };
}
