import { expect, it } from "vitest";
import { alertReceiverResource } from "./alert-receiver.ts";

const url = "https://ntfy.example/home";

it.each<[object, string | undefined]>([
  [{ type: "ntfy", url }, undefined],
  [{ type: "ntfy", url: "HTTP://[fd00::1]:8080/home?a=b" }, undefined],
  [{ type: "webhook", secretName: "hook" }, undefined],
  [{ type: "mqtt", url: "mqtts://broker.home", topic: "home/alerts" }, undefined],
  [{ type: "ntfy", url: "" }, "spec.url"],
  [{ type: "ntfy", url: "ntfy.example/home" }, "spec.url"],
  [{ type: "ntfy", url: "file:///etc/shadow" }, "spec.url"],
  [{ type: "ntfy", url: `${url}\r\nX: y` }, "spec.url"],
  [{ type: "ntfy", url: "https://ntfy.example:70000/" }, "spec.url"],
  [{ type: "ntfy", url: "https://me:secret@ntfy.example/" }, "spec.url"],
  [{ type: "ntfy", url, topic: "home" }, "spec.topic"],
  [{ type: "mqtt", url, topic: "home" }, "spec.url"],
  [{ type: "mqtt", url: "mqtt://broker.home" }, "spec.topic"],
  [{ type: "mqtt", url: "mqtt://broker.home", topic: "home/#" }, "spec.topic"],
  [{ type: "heartbeat", url, intervalSeconds: 1 }, "spec.intervalSeconds"],
  [{ type: "heartbeat", url, match: {} }, "spec.match"],
  [{ type: "ntfy", url, match: { namespaces: ["Shop"] } }, "spec.match.namespaces[0]"],
])("a receiver with %j is refused at %s", (spec, field) => {
  const receiver = alertReceiverResource.schema.parse({
    apiVersion: "bramble.io/v1",
    kind: "AlertReceiver",
    metadata: { name: "a" },
    spec,
  });
  expect(alertReceiverResource.validate(receiver).map((cause) => cause.field)).toEqual(
    field === undefined ? [] : [field],
  );
});
