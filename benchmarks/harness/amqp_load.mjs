// A generic AMQP 1.0 client for benchmarks/services/azure. It uses the packages of tests/Suites/Azure.
//   amqp_load.mjs rate PORT USER PASSWORD ADDRESS BYTES SECONDS   sends and accepts durable messages; prints the count each second
//   amqp_load.mjs sessions PORT USER PASSWORD ADDRESS FIRST END   sends one message to each of these sessions
//   amqp_load.mjs fill PORT USER PASSWORD ADDRESS FIRST END       sends messages with these ids, in Service Bus's batches
//   amqp_load.mjs first PORT USER PASSWORD ADDRESS                waits for the node; reports the first delivery and the first confirmation
import { createRequire } from "node:module";

const rhea = createRequire(new URL("../../tests/Suites/Azure/", import.meta.url))("rhea");
const [mode, port, username, password, address, ...numbers] = process.argv.slice(2);

// The messages that are sent, but not yet both confirmed and received. rhea's session holds 2,048 deliveries.
const WINDOW = 2000;

function connect() {
    const connection = rhea.create_container().connect({ host: "127.0.0.1", port: Number(port), username, password, reconnect: false });
    for (const event of ["disconnected", "rejected", "released"]) {
        connection.on(event, (context) => {
            throw new Error(`${event}: ${context.error ?? JSON.stringify(context.delivery?.remote_state)}`);
        });
    }

    // rhea writes each frame separately, which would make the client the limit.
    connection.on("connection_open", () => {
        const { socket } = connection;
        const write = socket.write.bind(socket);
        socket.setNoDelay(true);
        socket.write = (frame) => {
            if (!socket.writableCorked) {
                socket.cork();
                setImmediate(() => socket.uncork());
            }
            return write(frame);
        };
    });
    return connection;
}

function measureRate(bytes, seconds) {
    const message = rhea.message.encode({ durable: true, body: rhea.message.data_section(Buffer.alloc(bytes, "x")) });
    const [sender, receiver] = [connect().open_sender(address), connect().open_receiver({ source: address, credit_window: WINDOW })];
    let [sent, confirmed, received] = [0, 0, 0];
    const send = () => {
        for (; sender.sendable() && sent - Math.min(confirmed, received) < WINDOW; sent++) {
            sender.send(message, undefined, 0);
        }
    };
    sender.on("sendable", send).on("accepted", () => send(confirmed++));
    receiver.on("message", () => send(received++));
    setInterval(() => console.log(received), 1000);
    setTimeout(() => process.exit(0), seconds * 1000 + 500);
}

function createSessions(first, end) {
    const sender = connect().open_sender(address);
    let [next, confirmed] = [first, first];
    sender.on("sendable", () => {
        for (; sender.sendable() && next < end; next++) {
            sender.send({ durable: true, group_id: `session-${String(next).padStart(28, "0")}`, body: "x".repeat(100) });
        }
    });
    sender.on("accepted", () => ++confirmed === end && process.exit(0));
}

function fill(first, end) {
    const [batchFormat, batchSize, maxBatches] = [0x80013700, 500, 16];
    const template = rhea.message.encode({ message_id: "0".repeat(32), body: rhea.message.data_section(Buffer.alloc(100, "x")) });
    const idPosition = template.indexOf("0".repeat(32));
    const sender = connect().open_sender(address);
    let [next, confirmed] = [first, first];
    const send = () => {
        while (sender.sendable() && next < end && next - confirmed < maxBatches * batchSize) {
            const messages = Array.from({ length: batchSize }, () => Buffer.from(template));
            messages.forEach((message) => message.write(String(next++).padStart(32, "0"), idPosition));
            sender.send(rhea.message.encode({ body: rhea.message.data_sections(messages) }), undefined, batchFormat);
        }
    };
    sender.on("sendable", send).on("accepted", () => ((confirmed += batchSize) >= end ? process.exit(0) : send()));
}

function awaitFirst() {
    const connection = connect().removeAllListeners("disconnected").once("disconnected", () => setTimeout(awaitFirst, 20));
    connection.on("connection_open", () => {
        const receiver = connection.open_receiver({ source: address, credit_window: 0 });
        receiver.add_credit(1);
        receiver.on("message", () => {
            console.log("delivery");
            const sender = connection.open_sender(address).once("sendable", () => sender.send({ body: "x" }));
            sender.on("accepted", () => process.stdout.write("confirmed send\n", () => process.exit(0)));
        });
    });
}

({ rate: measureRate, sessions: createSessions, fill, first: awaitFirst })[mode](...numbers.map(Number));
