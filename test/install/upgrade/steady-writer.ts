/**
 * `node steady-writer.ts KUBECONFIG ADDRESS…`: creates two ConfigMaps a second, through each voter in turn, and prints the name
 * of each one that was acknowledged.
 */
import { readFileSync } from "node:fs";
import { request } from "node:https";

const [kubeconfig = "", ...voters] = process.argv.slice(2);
const text = readFileSync(kubeconfig, "utf8");
const pem = (field: string) => Buffer.from(new RegExp(`${field}-data: (\\S+)`).exec(text)?.[1] ?? "", "base64");
const tls = { ca: pem("certificate-authority"), cert: pem("client-certificate"), key: pem("client-key") };

let count = 0;
setInterval(() => {
  count += 1;
  const name = `write-${count}`;
  const url = `https://${voters[count % voters.length]}:6443/api/v1/namespaces/default/configmaps`;
  const options = { ...tls, method: "POST", headers: { "content-type": "application/json" } };
  request(url, { ...options, signal: AbortSignal.timeout(10_000) }, (answer) => {
    if (answer.statusCode === 201) console.log(name);
    answer.on("error", () => {}).resume();
  })
    // A voter that restarts takes no writes, and promises none.
    .on("error", () => {})
    .end(JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name } }));
}, 500);
