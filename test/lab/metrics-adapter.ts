/**
 * An add-on that serves `custom.metrics.k8s.io` in a pod: the number in `/tmp/waiting` is the metric `waiting` of the Service
 * `queue`. It imports nothing of the repository, which the pod does not have.
 */
import { readFileSync } from "node:fs";
import { createServer } from "node:https";

const group = "custom.metrics.k8s.io/v1beta2";
const options = {
  cert: readFileSync("/etc/tls/tls.crt"),
  key: readFileSync("/etc/tls/tls.key"),
  // Only the API server gets an answer.
  ca: readFileSync("/var/run/secrets/kubernetes.io/serviceaccount/ca.crt"),
  requestCert: true,
};
const kinds = {
  kind: "APIResourceList",
  apiVersion: "v1",
  groupVersion: group,
  resources: [
    { name: "services/waiting", singularName: "", namespaced: true, kind: "MetricValueList", verbs: ["get"] },
  ],
};

function waiting(): string {
  try {
    return readFileSync("/tmp/waiting", "utf8").trim();
  } catch {
    return "0";
  }
}

createServer(options, ({ url, headers }, response) => {
  process.stdout.write(`${headers["x-remote-user"]}: ${url}\n`);
  const describedObject = { apiVersion: "v1", kind: "Service", namespace: "default", name: "queue" };
  const item = { describedObject, metric: { name: "waiting" }, timestamp: new Date().toISOString(), value: waiting() };
  const values = { kind: "MetricValueList", apiVersion: group, metadata: {}, items: [item] };
  response.writeHead(200, { "content-type": "application/json" });
  response.end(JSON.stringify(url === `/apis/${group}` ? kinds : values));
}).listen(8443);
