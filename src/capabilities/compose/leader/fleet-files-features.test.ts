import { expect, it } from "vitest";
import { addedFeatures } from "#apiserver/admission/release-features.ts";
import { converted } from "#test/support/capabilities/compose/contract/converted.ts";
import { fleetFilesFeatures } from "./fleet-files-features.ts";

it.each([
  ["volumes: [{type: bind, source: /run/a, target: /a, bind: {create_host_path: false}}]", ["ComposeRequiredPaths"]],
  ["hostname: '{{.Node.Hostname}}'", ["ComposeHostnameTemplates"]],
  ["hostname: My_Host, environment: ['ID={{.Node.Hostname}}'], labels: [io.balena.features.dbus=1]", []],
])("asks the fleet's boards for the features of {%s}: %j", (keys, features) => {
  const workload = converted(`services: {a: {image: a, ${keys}}}`).find("Deployment", "a");
  expect(addedFeatures(fleetFilesFeatures, workload, undefined).map(({ needs }) => needs)).toEqual(features);
});
