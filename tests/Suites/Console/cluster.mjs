import { execFileSync, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { appendFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

export const root = join(dirname(fileURLToPath(import.meta.url)), "../.."); // The suite runs from a copy in artifacts/console.
const launcher = join(root, "deploy/local-cluster");
const program = process.env.ACTORBROKER ?? join(root, "artifacts/actorbroker/actorbroker");

/** Nodes, each with a console 300 ports above its own. */
export class Cluster {
    #children = [];

    constructor(work, nodes = 3) {
        this.work = work;
        this.nodes = nodes;
        this.port = randomInt(12_000, 24_000);
        this.bootstrap = Array.from({ length: nodes }, (_, node) => `127.0.0.1:${this.port + node}`);
    }

    /** The address of a node's console. */
    console(node = 1) {
        return `http://127.0.0.1:${this.port + node - 1 + 300}`;
    }

    /** @returns the process ids of the nodes, in order. */
    start(...settings) {
        const all = ["console.listener=127.0.0.1:{port+300}", ...settings];
        return JSON.parse(this.#launch("start", "--nodes", String(this.nodes), "--port", String(this.port), ...all.flatMap((setting) => ["--set", setting]))).nodes.map((node) => node.pid);
    }

    kill(node, signal = "KILL") {
        this.#launch("kill", "--node", String(node), "--signal", signal);
    }

    /** Settings that count when the node is started again. */
    set(node, ...settings) {
        appendFileSync(join(this.work, `${node}.settings`), settings.map((setting) => `${setting}\n`).join(""));
    }

    restart(node) {
        this.#launch("restart", "--node", String(node));
    }

    /** Runs a command of the program, with the input given, to its end. */
    run(input, ...given) {
        return execFileSync(program, [...given, "--bootstrap-server", this.bootstrap[0]], { input, encoding: "utf8", stdio: ["pipe", "pipe", "pipe"] });
    }

    /** Leaves a command of the program running until the end. */
    leave(...given) {
        this.#children.push(spawn(program, [...given, "--bootstrap-server", this.bootstrap[0]], { stdio: "ignore" }));
    }

    stop() {
        this.#children.forEach((child) => child.kill());
    }

    /** Ends the nodes, too. */
    end() {
        this.stop();
        this.#launch("stop");
    }

    #launch(verb, ...given) {
        return execFileSync(launcher, [verb, "--dir", this.work, ...given], { encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
    }
}
