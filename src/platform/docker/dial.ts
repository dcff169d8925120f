import type Dockerode from "dockerode";

/** Sends a request for which dockerode has no suitable method. */
export function dial(docker: Dockerode, request: Parameters<Dockerode["modem"]["dial"]>[0]): Promise<unknown> {
  return new Promise((resolve, reject) =>
    docker.modem.dial(request, (error, answer) => (error ? reject(error) : resolve(answer))),
  );
}
