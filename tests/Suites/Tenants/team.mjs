import { once } from "node:events";
import amqplib from "amqplib";
import kafkajs from "kafkajs";
import mqtt from "mqtt";
import rhea from "rhea";
import { HOST, PORTS, passwordOf } from "./node.mjs";

const ignore = () => undefined;

/** The clients of one user. */
export class Team {
    closers = [];
    refusals = new Set();

    constructor(user) {
        this.login = { username: user, password: passwordOf(user) };
        this.kafka = new kafkajs.Kafka({
            brokers: [`${HOST}:${PORTS.kafka}`], sasl: { mechanism: "scram-sha-256", ...this.login }, retry: { retries: 0 },
            connectionTimeout: 30_000, authenticationTimeout: 30_000, logLevel: kafkajs.logLevel.NOTHING,
        });
    }

    note = error => {
        this.refusals.add(`${error?.message ?? error}`.replace(/[\d.]*\d/g, "N").slice(0, 200));
    };

    async amqp() {
        const connection = await amqplib.connect({ hostname: HOST, port: PORTS.amqp, frameMax: 131072, ...this.login }, { noDelay: true });
        this.closers.push(() => connection.connection.stream.destroy());
        return connection.on("error", this.note).on("blocked", this.note);
    }

    /** Opens a channel on a new connection. Its `send` waits for the confirm, and `stall` stops reading the socket. */
    async channel() {
        const channel = await (await this.amqp()).createConfirmChannel();
        channel.send = (exchange, key, body) => new Promise((resolve, reject) => {
            channel.publish(exchange, key, body, { persistent: true }, error => error ? reject(error) : resolve());
        });
        channel.stall = () => { channel.connection.stream.read = () => null; };
        return channel.on("error", this.note);
    }

    async amqp10() {
        const connection = rhea.create_container().connect({ host: HOST, port: PORTS.amqp, reconnect: false, ...this.login });
        this.closers.push(() => connection.socket.destroy());
        connection.container.on("error", this.note).on("disconnected", ignore);
        await once(connection, "connection_open");
        return connection;
    }

    async mqtt(options) {
        const client = await mqtt.connectAsync(
            { host: HOST, port: PORTS.mqtt, protocolVersion: 5, reconnectPeriod: 0, ...this.login, ...options }, undefined, false);
        this.closers.push(() => client.end(true));
        return client.on("error", this.note);
    }

    async open(client) {
        this.closers.push(() => client.disconnect().catch(ignore));
        await client.connect();
        return client;
    }

    admin = () => this.open(this.kafka.admin());

    producer = () => this.open(this.kafka.producer());

    async createTopic(topic) {
        await (await this.admin()).createTopics({ topics: [{ topic, numPartitions: 1 }] });
    }

    async countRecords(topic) {
        return (await (await this.admin()).fetchTopicOffsets(topic)).reduce((sum, one) => sum + Number(one.high), 0);
    }

    /** Returns the end of the response's body. */
    async http(method, route, body) {
        const isJson = !Buffer.isBuffer(body);
        const response = await fetch(`http://${HOST}:${PORTS.http}${route}`, {
            method,
            body: isJson ? JSON.stringify(body) : body,
            headers: {
                "authorization": `Basic ${btoa(`${this.login.username}:${this.login.password}`)}`,
                "content-type": "application/json",
            },
        });
        let text = "";
        for await (const chunk of response.body ?? []) {
            text = (text + Buffer.from(chunk.slice(-2000))).slice(-2000);
        }

        if (!response.ok || /"error_code":\d/.test(text)) {
            throw new Error(`${route}: ${response.status} ${text.slice(-300)}`);
        }

        return text;
    }

    close() {
        this.closers.splice(0).forEach(close => close());
    }
}
