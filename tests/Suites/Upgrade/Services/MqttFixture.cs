using System.Text;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Harness;
using ActorBroker.Upgrade.Kept;
using MQTTnet.Exceptions;
using MQTTnet.Packets;
using MQTTnet.Protocol;
using static ActorBroker.Upgrade.Services.MqttDevice;

namespace ActorBroker.Upgrade.Services;

/// <summary>The part of a fixture with three nodes that hold MQTT's sessions, retained messages, shared subscriptions and wills.</summary>
/// <remarks>Receiving a message changes its session, so this is not an <see cref="IKeptService"/>, whose state is polled.</remarks>
internal static class MqttFixture
{
    private const string ClusterName = "mqtt";
    private const uint SoonSeconds = 30;
    private const uint TenYearsSeconds = 315_360_000;
    private const int CopiedCount = 60;
    private const ushort UnreleasedId = 7;

    /// <summary>Lets the release store the state, and moves it to <paramref name="kept"/>. The view is the packet ids in flight.</summary>
    public static async Task KeepAsync(string program, string work, Release release, string kept)
    {
        var nodes = NodesOf(work, release);
        await StartAsync(nodes, program);
        await (release.HasCheckpoints ? LeaveCopiesAsync(nodes) : Task.CompletedTask);
        foreach (var (clientId, filter) in ((string, string)[])[("worker", "$share/workers/jobs/#"), ("watcher", "wills/+")])
        {
            using var subscriber = await ConnectAsync(nodes.MqttPort(2), Persistent(clientId));
            await subscriber.SubscribeAsync(filter, 2);
        }

        var packetIds = await LeaveMessagesInFlightAsync(nodes);
        using (var publisher = await ConnectAsync(nodes.MqttPort(3), Persistent("publisher")))
        {
            var retained = Message("state/door", "open", 1);
            (retained.Retain, retained.ContentType) = (true, "text/plain");
            await publisher.PublishAsync(retained);
            await publisher.PublishAsync(Message("jobs/1", "shared", 1));
            await publisher.PublishAsync(Message("orders/3", "waiting", 1));
            await publisher.CallAsync<MqttPubRecPacket>(Message("orders/4", "unreleased", 2, UnreleasedId));
        }

        foreach (var (clientId, delaySeconds) in ((string, uint)[])[("distant", TenYearsSeconds), ("soon", SoonSeconds)])
        {
            var connect = Persistent(clientId);
            (connect.WillFlag, connect.WillTopic, connect.WillMessage) = (true, $"wills/{clientId}", [.. "gone"u8]);
            (connect.WillQoS, connect.WillDelayInterval) = (MqttQualityOfServiceLevel.ExactlyOnce, delaySeconds);
            (await ConnectAsync(nodes.MqttPort(1), connect)).Dispose();
        }

        Keeper.Collect(nodes, Path.Combine(kept, ClusterName), packetIds);
    }

    /// <summary>Checks that this build resumes all that the release stored.</summary>
    public static async Task CheckAsync(string program, string work, Release release, CheckReport report)
    {
        var nodes = NodesOf(work, release);
        var packetIds = Keeper.Unpack(release, ClusterName, nodes);
        await StartAsync(nodes, program);

        await AddAsync("a session resumes", $"{packetIds}; orders/2 unconfirmed (repeated) [9]; orders/3 waiting [9]; "
            + "orders/4 unreleased [9]; orders/5 new [9]", async () =>
        {
            using var publisher = await ConnectAsync(nodes.MqttPort(1), Persistent("publisher"));
            var repeated = Message("orders/4", "unreleased", 2, UnreleasedId);
            repeated.Dup = true;
            await publisher.PublishAsync(repeated);
            await publisher.PublishAsync(Message("orders/5", "new", 1));
            using var reader = await ConnectAsync(nodes.MqttPort(2), Persistent("reader"));
            var (released, unconfirmed) = (await reader.ReceiveAsync<MqttPubRelPacket>(), await reader.ReceiveAsync<MqttPublishPacket>());
            return $"{released.PacketIdentifier} {unconfirmed.PacketIdentifier}; {Describe(unconfirmed)}; {await ReadAsync(reader, 3)}";
        });
        await AddAsync("a retained message", "state/door open (retained) text/plain", async () =>
        {
            using var subscriber = await ConnectAsync(nodes.MqttPort(1), Persistent("newcomer"));
            await subscriber.SubscribeAsync("state/#", 1);
            return await ReadAsync(subscriber, 1);
        });
        await AddAsync("a shared subscription", "jobs/1 shared", async () =>
        {
            using var worker = await ConnectAsync(nodes.MqttPort(3), Persistent("worker"));
            return await ReadAsync(worker, 1);
        });
        await AddAsync("wills are published after their delay, or at the session's end", "wills/soon gone; wills/distant gone", async () =>
        {
            using var watcher = await ConnectAsync(nodes.MqttPort(3), Persistent("watcher"));
            var due = await ReadAsync(watcher, 1);
            using var successor = await ConnectAsync(nodes.MqttPort(2), new() { ClientId = "distant", CleanSession = true });
            return $"{due}; {await ReadAsync(watcher, 1)}";
        });
        if (release.HasCheckpoints)
        {
            var copied = string.Join("; ", Enumerable.Range(0, CopiedCount).Select(static number => $"old/0 {number}"));
            await AddAsync("waiting messages outlive their records and their subscription", copied, async () =>
            {
                using var archive = await ConnectAsync(nodes.MqttPort(1), Persistent("archive"));
                return (await ReadAsync(archive, CopiedCount)).Replace(" (repeated)", "", StringComparison.Ordinal);
            });
        }

        nodes.Stop();

        async Task AddAsync(string check, string expected, Func<Task<string>> read)
        {
            string found;
            try
            {
                found = await read();
            }
            catch (Exception error) when (error is InvalidDataException or OperationCanceledException or MqttCommunicationException)
            {
                found = error.Message;
            }

            var detail = found == expected ? found : $"expected {expected}; found {found}";
            report.Add($"{release.Name} MQTT: {check}", found == expected, detail);
        }
    }

    /// <summary>Stores pages of subscriptions and deliveries, a retired subscription, and messages that exist only as copies.</summary>
    private static async Task LeaveCopiesAsync(Nodes nodes)
    {
        var connect = Persistent("archive");
        connect.ReceiveMaximum = 40;
        using var publisher = await ConnectAsync(nodes.MqttPort(2), new() { ClientId = "camera", CleanSession = true });
        using (var archive = await ConnectAsync(nodes.MqttPort(1), connect))
        {
            for (var number = 0; number < 40; number++)
            {
                await archive.SubscribeAsync($"old/{number}", 1);
            }

            for (var number = 0; number < CopiedCount; number++)
            {
                await publisher.PublishAsync(Message("old/0", $"{number}", 1));
            }

            await ReadAsync(archive, connect.ReceiveMaximum);
            await archive.CallAsync<MqttUnsubAckPacket>(new MqttUnsubscribePacket { PacketIdentifier = 1, TopicFilters = ["old/0"] });
        }

        await using var admin = nodes.CreateAdmin();
        (await admin.DeleteRecordsAsync(new Dictionary<TopicPartition, long> { [new("mqtt", 0)] = -1 }))[0].ThrowIfFailed();
    }

    /// <summary>Leaves one delivery between PUBREL and PUBCOMP, and one before PUBREC. Returns their packet ids.</summary>
    private static async Task<string> LeaveMessagesInFlightAsync(Nodes nodes)
    {
        using var reader = await ConnectAsync(nodes.MqttPort(1), Persistent("reader"));
        using var publisher = await ConnectAsync(nodes.MqttPort(2), new() { ClientId = "brief", CleanSession = true });
        await reader.SubscribeAsync("orders/#", 2, identifier: 9);
        await publisher.PublishAsync(Message("orders/1", "released", 2));
        var released = await reader.ReceiveAsync<MqttPublishPacket>();
        await reader.CallAsync<MqttPubRelPacket>(new MqttPubRecPacket { PacketIdentifier = released.PacketIdentifier });
        await publisher.PublishAsync(Message("orders/2", "unconfirmed", 2));
        return $"{released.PacketIdentifier} {(await reader.ReceiveAsync<MqttPublishPacket>()).PacketIdentifier}";
    }

    private static async Task<string> ReadAsync(MqttDevice device, int count)
    {
        List<string> messages = [];
        while (messages.Count < count)
        {
            messages.Add(Describe(await device.ReceiveAsync<MqttPublishPacket>()));
        }

        return string.Join("; ", messages);
    }

    private static string Describe(MqttPublishPacket message) =>
        $"{message.Topic} {Encoding.UTF8.GetString(message.Payload)}{(message.Dup ? " (repeated)" : "")}"
        + $"{(message.Retain ? " (retained)" : "")}{string.Concat((message.SubscriptionIdentifiers ?? []).Select(static id => $" [{id}]"))}"
        + (message.ContentType is { } type ? $" {type}" : "");

    private static Nodes NodesOf(string work, Release release) =>
        new(Path.Combine(work, $"{release.Name}-{ClusterName}"), 3, Nodes.FreePort());

    private static Task StartAsync(Nodes nodes, string program) =>
        nodes.StartAsync(program, [.. KeptData.Settings, "log.retention.ms=-1", "console.enabled=false", Nodes.MqttSetting]);
}
