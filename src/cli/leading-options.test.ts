import { expect, it } from "vitest";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";

it.each([
  ["--kubeconfig f get pods", { kubeconfig: "f" }],
  ["--kubeconfig=f -n get --context c get pods", { kubeconfig: "f", namespace: "get", context: "c" }],
  ["--namespace team backup restore claim data", { namespace: "team" }],
  ["compose --kubeconfig f ps", { kubeconfig: "f" }],
  ["--context c compose -p shop --kubeconfig=f -n team ps", { kubeconfig: "f", context: "c", namespace: "team" }],
  ["rollout -n team status deployment/web", { namespace: "team" }],
  ["--kubeconfig f dashboard devices", { kubeconfig: "f" }],
  ["-n team logs -- web", { namespace: "team" }],
])("takes the options before the command in `%s`", async (line, expected) => {
  let given: object | undefined;
  const connect = (flags: object) => {
    given = flags;
    return Promise.reject(new Error("no fleet"));
  };
  await brambleCommand(line, { actions: { connect } });
  expect(given).toMatchObject(expected);
});

it.each([
  ["--kubeconfig f reset", "unknown option '--kubeconfig'"],
  ["--kubeconfig f gte pods", "unknown command 'gte'"],
])("refuses `%s`", async (line, message) => {
  expect(await brambleCommand(line, {})).toMatchObject({ code: 2, err: expect.stringContaining(message) });
});
