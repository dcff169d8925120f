/** Adds the MqttBridges to the dashboard. Their table is loaded when it is first shown. */
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { Page } from "#dashboard/parts/page.tsx";

const Bridges = onDemand(() => import("./bridge-table.tsx").then((code) => code.BridgeSection));

const needs = { verb: "list", group: "bramble.io", resource: "mqttbridges" };

export const bridgesDashboard: DashboardExtension = {
  pages: [
    {
      name: "bridges",
      words: "Bridges",
      section: "Network",
      purpose: "Forward MQTT readings to a broker, also after an outage.",
      guide: "readings",
      usedBy: "mqttbridges",
      View: BridgesView,
      kind: "MqttBridge",
      needs,
    },
  ],
  sections: {
    boardSettings: ({ board }) => board.bridges !== undefined && <Bridges node={board.node} />,
    storage: () => <Bridges />,
  },
};

function BridgesView() {
  return (
    <Page title="MQTT bridges">
      <Bridges isAlone />
    </Page>
  );
}
