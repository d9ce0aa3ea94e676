using System.Buffers;
using System.Text;
using ActorBroker.Harness;
using ActorBroker.Model.Options;
using ActorBroker.Mqtt.Hosting;
using ActorBroker.Mqtt.Messages;
using ActorBroker.Mqtt.Topics;
using ActorBroker.Mqtt.Wire;
using ActorBroker.Records;

namespace ActorBroker.Fuzz.Mqtt;

/// <summary>MQTT's parsers must accept valid input, report a protocol error for the rest, and agree with their counterparts.</summary>
internal sealed class MqttFuzz(Random random)
{
    private const int MaxAllocatedBytes = 1 << 20;
    private const string Origin = "https://app.example.com";

    private readonly MqttPacketSource source = new(random);
    private byte[] input = [];

    public static int Run(Options options)
    {
        var (seed, frames) = (options.Number("seed", Random.Shared.Next(1 << 30)), options.Number("frames", 1_000_000));
        var (report, fuzz) = (new CheckReport("fuzz-mqtt"), new MqttFuzz(new(seed)));
        Check("codec", frames, fuzz.CheckPacket);
        Check("records", frames / 2, fuzz.CheckRecord);
        Check("topics", (frames / 200) + 1, fuzz.CheckTopics);
        Check("websocket", frames / 4, fuzz.CheckHandshake);
        report.Close();
        return report.ExitCode;

        void Check(string name, int rounds, Func<bool> round)
        {
            try
            {
                var accepted = Enumerable.Range(0, rounds).Count(_ => round());
                report.Add(name, accepted > 0, $"seed {seed}: {rounds} inputs, {accepted} accepted");
            }
            catch (Exception error)
            {
                report.Add(name, false, $"seed {seed}: {error}\ninput: {Convert.ToBase64String(fuzz.input)}");
            }
        }
    }

    private static void Require(bool condition, string failure)
    {
        if (!condition)
        {
            throw new InvalidOperationException(failure);
        }
    }

    /// <summary>The specification's matching rules, level by level.</summary>
    private static bool Matches(ReadOnlySpan<string> filter, ReadOnlySpan<string> topic) => filter is ["#"]
        || (filter.IsEmpty || topic.IsEmpty
        ? filter.Length == topic.Length
        : (filter[0] == "+" || filter[0] == topic[0]) && Matches(filter[1..], topic[1..]));

    private static bool Receives(string filter, string topic) =>
        !(topic[0] == '$' && filter[0] is '+' or '#') && Matches(filter.Split('/'), topic.Split('/'));

    private static MqttMessage MessageOf(in PublishPacket packet) =>
        new(Encoding.UTF8.GetString(packet.Topic), packet.Topic.ToArray(), packet.Payload.ToArray(), packet.Qos, packet.Retain)
        {
            KafkaTopic = "mqtt", Properties = packet.Properties.Forwarded, ExpirySeconds = packet.Properties.Find(PropertyId.MessageExpiry),
        };

    private static bool AreEqual(MqttMessage left, MqttMessage? right) => right is not null
        && (left.Topic, left.Qos, left.Retain, left.ExpirySeconds) == (right.Topic, right.Qos, right.Retain, right.ExpirySeconds)
        && left.Payload.Span.SequenceEqual(right.Payload.Span) && left.Properties.Span.SequenceEqual(right.Properties.Span);

    /// <summary>A message must stay the same in a record, and in a packet to a subscriber.</summary>
    private static void CheckRoundTrips(MqttMessage message)
    {
        var (headers, omitted) = (new List<RecordHeader>(), 0);
        MessageRecords.AddHeaders(message, headers);
        var stored = MessageRecords.Decode(
            new("mqtt", default, 0, message.TopicBytes, message.Payload, headers), int.MaxValue, ref omitted);
        Require(AreEqual(message, stored) && omitted == 0, "a message changes in its record");

        var output = new ArrayBufferWriter<byte>();
        var size = new PacketWriter(output) { IsVersion5 = true }.Publish(
            new(message.Qos, message.Retain, false, 1, null), message.Topic, message.TopicBytes.Span, message.Properties.Span,
            message.ExpirySeconds, message.Payload);
        try
        {
            Require(
                FixedHeader.TryRead(output.WrittenSpan, true, out var header) && header.PacketBytes == size, "a packet's length is wrong");
            var sent = MessageOf(PacketDecoder.ReadPublish(output.WrittenSpan[header.HeaderBytes..], header.Flags, true));
            Require(AreEqual(message, sent), "a message changes in its packet");
        }
        catch (MqttException error)
        {
            throw new InvalidOperationException("a subscriber gets an invalid packet", error);
        }
    }

    private static bool TryDecode(ReadOnlySpan<byte> packet, bool isVersion5)
    {
        if (!FixedHeader.TryRead(packet, isVersion5, out var header) || header.PacketBytes > packet.Length)
        {
            return false;
        }

        var body = packet[header.HeaderBytes..header.PacketBytes];
        switch (header.Type)
        {
            case PacketType.Connect:
                Require(
                    PacketDecoder.ReadConnect(body).Will is not { } will || TopicFilters.IsName(will.Topic), "a will's topic is invalid");
                break;
            case PacketType.Publish:
                if (PacketDecoder.ReadPublish(body, header.Flags, isVersion5) is { Topic.IsEmpty: false } publish)
                {
                    CheckRoundTrips(MessageOf(publish));
                }

                break;
            case PacketType.Subscribe or PacketType.Unsubscribe:
                Require(
                    PacketDecoder.ReadFilters(body, header.Type, isVersion5).Filters
                        .TrueForAll(static one => one.Qos <= 2 && TopicFilters.PatternOf(one.Filter) is not ""),
                    "a subscription is invalid");
                break;
            case PacketType.Disconnect:
                PacketDecoder.ReadDisconnect(body, isVersion5);
                break;
            default:
                PacketDecoder.ReadAcknowledgement(body, header.Type, isVersion5);
                break;
        }

        return true;
    }

    private bool CheckPacket()
    {
        var isVersion5 = random.Next(4) > 0;
        Require(TryDecode(input = source.Packet(isVersion5), isVersion5), "a valid packet is incomplete");
        Require(!TryDecode(input.AsSpan(0, random.Next(input.Length)), isVersion5), "part of a packet is complete");
        input = source.DamagePacket(input);
        var before = GC.GetAllocatedBytesForCurrentThread();
        var isAccepted = false;
        try
        {
            isAccepted = TryDecode(input, isVersion5);
        }
        catch (MqttException error)
        {
            Require(error.Code >= ReasonCode.UnspecifiedError, "an error has a code of success");
        }

        Require(GC.GetAllocatedBytesForCurrentThread() - before <= MaxAllocatedBytes, "a small packet needs much memory");
        return isAccepted;
    }

    /// <summary>A Kafka producer can send any key and any headers.</summary>
    private bool CheckRecord()
    {
        var headers = Enumerable.Range(0, random.Next(6)).Select(_ => new RecordHeader(
            Encoding.UTF8.GetString(Bytes(source.Word())), random.Next(20) == 0 ? null : Bytes(source.Word()))).ToList();
        var omitted = 0;
        var message = MessageRecords.Decode(
            new("mqtt", default, 0, input = Bytes(source.Topic()), Bytes(source.Word()), headers), 128, ref omitted);
        if (message is not null)
        {
            CheckRoundTrips(message);
        }

        return message is not null;

        byte[] Bytes(string text) => random.Next(500) == 0 ? Encoding.UTF8.GetBytes(text.PadRight(random.Next(65_530, 65_540)))
            : random.Next(4) == 0 ? source.Damage(Encoding.UTF8.GetBytes(text)) : Encoding.UTF8.GetBytes(text);
    }

    private bool CheckTopics()
    {
        var (filterTree, topicTree) = (new TopicTree<string>(), new TopicTree<string>());
        var (filters, topics) = (Fill(filterTree, source.Filter), Fill(topicTree, source.Topic));
        foreach (var topic in topics.Append(source.Topic()))
        {
            List<string> found = [];
            filterTree.MatchTopic(topic, found);
            Compare(topic, found, filters.Where(filter => Receives(filter, topic)));
            Compare(topic, found, filters.Where(filter => TopicFilters.Matches(filter, topic)));
        }

        foreach (var filter in filters.Append(source.Filter()))
        {
            List<string> found = [];
            topicTree.MatchFilter(filter, found);
            Compare(filter, found, topics.Where(topic => Receives(filter, topic)));

            // Permissions rely on these relations. One counterexample disproves each.
            var matched = topics.FindAll(topic => Matches(filter.Split('/'), topic.Split('/')));
            foreach (var rule in filters)
            {
                var common = matched.Count(topic => Matches(rule.Split('/'), topic.Split('/')));
                Require(common == matched.Count || !MqttFilter.Covers(rule, filter), $"{rule} does not cover {filter}");
                Require(common == 0 || MqttFilter.Overlaps(rule, filter), $"{rule} overlaps {filter}");
            }
        }

        filters.ForEach(filterTree.Remove);
        topics.ForEach(topicTree.Remove);
        Require(filterTree.IsEmpty && topicTree.IsEmpty, "a tree keeps branches without values");
        return true;

        static List<string> Fill(TopicTree<string> tree, Func<string> next)
        {
            HashSet<string> keys = [];
            for (var step = 0; step < 30; step++)
            {
                var (added, removed) = (next(), next());
                tree.Set(added, added);
                tree.Remove(removed);
                keys.Add(added);
                keys.Remove(removed);
            }

            return [.. keys];
        }

        static void Compare(string key, List<string> found, IEnumerable<string> expected) => Require(
            found.Order(StringComparer.Ordinal)
                .SequenceEqual(expected.Order(StringComparer.Ordinal)), $"{key} finds {string.Join(' ', found)}");
    }

    private bool CheckHandshake()
    {
        const string Foreign = "\r\nOrigin: https://other.example\r\n";
        var isForeign = random.Next(2) == 0;
        var request = "GET /mqtt HTTP/1.1\r\nHost: h\r\nUpgrade: websocket\r\nConnection: keep-alive, Upgrade\r\nSec-WebSocket-Version: 13"
            + $"{(isForeign ? Foreign : $"\r\nOrigin: {Origin}\r\n")}Sec-WebSocket-Key: {Convert.ToBase64String(new byte[16])}\r\n"
            + "Sec-WebSocket-Protocol: mqttv3.1, mqtt\r\n\r\n";
        Require(WebSocketHandshake.Respond(request, [Origin]).IsAccepted != isForeign, "a valid request gets the wrong response");
        request = Encoding.Latin1.GetString(input = source.Damage(Encoding.Latin1.GetBytes(request)));

        var (isAccepted, response) = WebSocketHandshake.Respond(request, [Origin]);

        Require(response.StartsWith(isAccepted ? "HTTP/1.1 101 " : "HTTP/1.1 4", StringComparison.Ordinal), "the status is wrong");
        Require(Ascii.IsValid(response) && response.Split("\r\n\r\n").Length == 2, "the response is not one HTTP message");
        Require(!isAccepted || !request.Contains(Foreign, StringComparison.Ordinal), "a foreign origin is accepted");
        return isAccepted;
    }
}
