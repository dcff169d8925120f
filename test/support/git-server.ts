/** A repository on real servers: `git http-backend` behind HTTPS with a password, and Debian's sshd. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { startSshServer } from "./ssh-server.ts";

/** By path: the content, a link's target, or null to delete it. */
export type FileChanges = Readonly<Record<string, string | Uint8Array | { readonly link: string } | null>>;

export function changeFiles(root: string, changes: FileChanges): void {
  for (const [name, content] of Object.entries(changes)) {
    const path = join(root, name);
    rmSync(path, { force: true, recursive: true });
    if (content === null) continue;
    mkdirSync(dirname(path), { recursive: true });
    if (typeof content === "object" && "link" in content) symlinkSync(content.link, path);
    else writeFileSync(path, content);
  }
}

const token = "s3cret $(x) 'y'";
const env = { PATH: process.env["PATH"], GIT_CONFIG_NOSYSTEM: "1", GIT_CONFIG_GLOBAL: "/dev/null" };

export type GitServer = Awaited<ReturnType<typeof openGitServer>>;

export async function openGitServer(address = "127.0.0.1") {
  const stack = new DisposableStack();
  const home = mkdtempSync(join(tmpdir(), "bramble-git-server-"));
  stack.defer(() => rmSync(home, { recursive: true }));
  const run = (program: string, ...args: string[]) =>
    execFileSync(program, args, { cwd: home, env, encoding: "utf8", stdio: "pipe" }).trim();
  const read = (name: string) => readFileSync(join(home, name), "utf8");
  const git = (...args: string[]) =>
    run("git", "-C", "work", "-c", "user.name=test", "-c", "user.email=test@example.com", ...args);
  run("git", "init", "--quiet", "--bare", "fleet.git");
  run("git", "init", "--quiet", "--initial-branch=main", "work");
  run(
    "openssl",
    ...`req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=git -keyout key -out crt`.split(" "),
    ...["-addext", `subjectAltName=IP:${address}`],
  );
  const traffic = { requests: 0, bytes: 0, isDown: false };
  const server = createServer({ key: read("key"), cert: read("crt") }, (request, response) => {
    traffic.requests += 1;
    if (traffic.isDown) response.writeHead(502).end();
    else if (request.headers.authorization !== `Basic ${btoa(`git:${token}`)}`)
      response.writeHead(401, { "www-authenticate": "Basic" }).end();
    else
      void answer(home, request, response).then((bytes) => {
        traffic.bytes += bytes;
      });
  }).listen(0, address);
  await once(server, "listening");
  stack.defer(() => server.close().closeAllConnections());

  return {
    url: `https://${address}:${(server.address() as AddressInfo).port}/fleet.git`,
    secret: { token, "ca.crt": read("crt") },
    traffic,
    git,
    /** As public hosts do. Plain git does not. */
    allowFilter: () => run("git", "-C", "fleet.git", "config", "uploadpack.allowFilter", "true"),
    /** Commits and pushes; returns the commit. */
    push(changes: FileChanges, ...commitOptions: string[]): string {
      changeFiles(join(home, "work"), changes);
      git("add", "--all");
      git("commit", "--quiet", "--allow-empty", "--message=change", ...commitOptions);
      git("push", "--quiet", "--force", "--tags", "../fleet.git", "main");
      return git("rev-parse", "HEAD");
    },
    /** Needs root. Its one key may only fetch this repository. Debian 12's sshd lacks the default setting. */
    async startSsh(protocolSettings = ["AcceptEnv=GIT_PROTOCOL"]) {
      const settings = [...protocolSettings, `ForceCommand=git upload-pack ${home}/fleet.git`];
      const { port, secret, stranger } = stack.use(await startSshServer(home, address, settings));
      return { url: `ssh://root@${address}:${port}/fleet.git`, secret, stranger };
    },
    [Symbol.dispose]: () => stack.dispose(),
  };
}

/** By CGI. Returns the size of the answer. */
async function answer(root: string, request: IncomingMessage, response: ServerResponse): Promise<number> {
  const { pathname, search } = new URL(request.url ?? "", "https://git");
  const header = (name: string) => String(request.headers[name] ?? "");
  const backend = spawn("git", ["http-backend"], {
    stdio: ["pipe", "pipe", "ignore"],
    env: {
      ...env,
      GIT_PROJECT_ROOT: root,
      GIT_HTTP_EXPORT_ALL: "1",
      GIT_PROTOCOL: header("git-protocol"),
      REQUEST_METHOD: request.method,
      PATH_INFO: pathname,
      QUERY_STRING: search.slice(1),
      CONTENT_TYPE: header("content-type"),
      HTTP_CONTENT_ENCODING: header("content-encoding"),
    },
  });
  request.pipe(backend.stdin.on("error", () => {}));
  const output = await buffer(backend.stdout);
  const end = output.indexOf("\r\n\r\n");
  const lines = output.subarray(0, end).toString().split("\r\n");
  const { Status = "200", ...headers } = Object.fromEntries(lines.map((line) => line.split(": ")));
  response.writeHead(Number.parseInt(Status, 10), headers).end(output.subarray(end + 4));
  return output.length;
}
