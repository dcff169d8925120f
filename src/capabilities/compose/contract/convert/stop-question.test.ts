import { expect, it } from "vitest";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";

const convert = (services: string) => converted(`services: {${services}}`);
const label = "bramble.io/may-stop-http: 80/free";

it.each([
  ["Deployment", `labels: {${label}}`],
  ["Deployment", `deploy: {labels: {${label}}}`],
  ["DaemonSet", `deploy: {mode: global, labels: ["bramble.io/may-stop-http=80/free"]}`],
])("puts the question into the template of a %s from %s", (kind, keys) => {
  const workload = convert(`till: {image: a, ${keys}}`).find(kind, "till");
  const annotations = { "bramble.io/may-stop-http": "80/free" };
  expect(workload).toMatchObject({ spec: { template: { metadata: { annotations } } } });
  expect(workload.metadata.annotations).not.toMatchObject(annotations);
});

it("asks the service that has the label in a shared pod, and refuses a second one", () => {
  const till = `till: {image: a, network_mode: "service:vpn", deploy: {labels: {${label}}}}`;
  const annotations = { "bramble.io/may-stop-container": "till" };
  expect(convert(`vpn: {image: a}, ${till}`).template("vpn")).toMatchObject({ metadata: { annotations } });
  expect(() => convert(`vpn: {image: a, labels: {${label}}}, ${till}`)).toThrow("vpn and till share a pod");
});
