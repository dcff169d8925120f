/** The credentials and stored messages of the bridges that a stolen board has run. */
import { type Holding, type HoldingFinder, secretHolding } from "#capabilities/theft/contract/holding.ts";
import { mqttBridgeResource } from "./mqtt-bridge.ts";

export const bridgeHoldings: HoldingFinder = {
  subject: "credentials of MqttBridges",
  async find({ name: board, list }) {
    const served = (await list(mqttBridgeResource)).filter(({ status }) => status.servedBoards?.includes(board));
    return served.flatMap(({ metadata: { namespace = "", name }, spec: { secretName } }): Holding[] => [
      { id: `mqttbridge/${namespace}/${name}`, what: "the stored messages of an MqttBridge" },
      ...(secretName === undefined
        ? []
        : [secretHolding(namespace, secretName, `the account of the MqttBridge ${name}`)]),
    ]);
  },
};
