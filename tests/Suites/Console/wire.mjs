import { connect } from "node:net";

// As much of Kafka's protocol as it takes to send what no client for Node.js sends.
export const int8 = (value) => Buffer.from([value]);
export const int16 = (value) => Buffer.from([(value >> 8) & 255, value & 255]);
export const int32 = (value) => Buffer.from([(value >>> 24) & 255, (value >>> 16) & 255, (value >>> 8) & 255, value & 255]);
export const text = (value) => Buffer.concat([int16(Buffer.byteLength(value)), Buffer.from(value)]);
export const noTags = int8(0);

/** A connection to a broker that answers one request after the other. */
export class Wire {
    #rest = Buffer.alloc(0);

    constructor(port, clientId) {
        this.clientId = clientId;
        this.socket = connect(port, "127.0.0.1");
        this.received = this.socket[Symbol.asyncIterator]();
    }

    /** @returns the response, from what follows its correlation id. */
    async request(api, version, body, isFlexible) {
        const message = Buffer.concat([int16(api), int16(version), int32(api), text(this.clientId), ...(isFlexible ? [noTags] : []), body]);
        this.socket.write(Buffer.concat([int32(message.length), message]));
        while (this.#rest.length < 4 || this.#rest.length < 4 + this.#rest.readInt32BE()) {
            const { value: part, done } = await this.received.next();
            if (done) {
                throw new Error(`the broker closed the connection on API ${api}`);
            }

            this.#rest = Buffer.concat([this.#rest, part]);
        }

        const end = 4 + this.#rest.readInt32BE();
        const answer = this.#rest.subarray(8, end);
        this.#rest = this.#rest.subarray(end);
        return answer;
    }

    close() {
        this.socket.destroy();
    }
}

/** Makes groups that have read the first record of a topic each, by asking each broker to be their coordinator. */
export async function commitOffsets(ports, groups) {
    const unknown = new Map(groups.map(({ group, topic }) => [group, topic]));
    const body = (group, topic) => Buffer.concat([text(group), int32(-1), text(""), int32(-1), int32(-1), int32(1), text(topic), int32(1), int32(0), int32(0), int32(0), text("")]);
    for (const deadline = Date.now() + 60_000; unknown.size > 0 && Date.now() < deadline;) {
        for (const port of ports) {
            const wire = new Wire(port, "suite");
            for (const [group, topic] of unknown) {
                const answer = await wire.request(8, 2, body(group, topic), false);
                if (answer.readInt16BE(answer.length - 2) === 0) {
                    unknown.delete(group);
                }
            }

            wire.close();
        }
    }

    if (unknown.size > 0) {
        throw new Error(`${unknown.size} groups have no coordinator`);
    }
}
