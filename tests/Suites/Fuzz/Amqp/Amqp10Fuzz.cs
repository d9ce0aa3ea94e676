using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Wire;
using ActorBroker.Harness;
using ActorBroker.Queues;
using ActorBroker.Queues.Entities;
using ActorBroker.Queues.Messages;
using ActorBroker.Queues.Topology;

namespace ActorBroker.Fuzz.Amqp;

/// <summary>AMQP 1.0's codec and state machine must accept any input or report a protocol error, and leave no consumer behind.</summary>
internal static class Amqp10Fuzz
{
    private const int MaxAllocatedBytes = 8 << 20;
    private const int ConcurrentSessions = 4;

    public static async Task<int> RunAsync(Options options)
    {
        var (seed, frames) = (options.Number("seed", Random.Shared.Next(1 << 30)), options.Number("frames", 1_000_000));
        var (report, source, damage) = (new CheckReport("fuzz-amqp10"), new Amqp10FrameSource(new(seed)), new AmqpFrameSource(new(seed)));
        var failure = Enumerable.Range(0, frames)
            .Select(index => (index % 3) switch
            {
                0 => Check(damage.Damage(Amqp10FrameSource.Frame(source.Attach(0, "sessions", true))[8..]), static input =>
                    TypeCodec.Decode(input, out _)),
                1 => Check(damage.Damage(source.Request(Guid.Empty)), static input => Azure.Nodes.ManagementRequest.Decode(input)),
                _ => Check(damage.Damage(source.Message()), RoundTrip),
            })
            .FirstOrDefault(static found => found is not null);
        report.Add("codec", failure is null, $"seed {seed}: {failure ?? $"{frames} inputs"}");
        await CheckConnectionsAsync(report, seed, frames);
        report.Close();
        return report.ExitCode;
    }

    private static string? Check(byte[] input, Action<byte[]> decode)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        try
        {
            decode(input);
        }
        catch (Exception error) when (error is not ConditionException)
        {
            return $"{error}\ninput: {Convert.ToBase64String(input)}";
        }
        catch (ConditionException)
        {
            // A rejection must be cheap too.
        }

        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        return allocated > MaxAllocatedBytes ? $"{allocated} bytes allocated for {Convert.ToBase64String(input)}" : null;
    }

    /// <summary>Any bytes can be stored as a message's sections, and what is delivered must not change when it is sent again.</summary>
    private static void RoundTrip(byte[] input)
    {
        var stored = SectionEncoder.Encode(new("", "", new() { Sections = input }, input), new() { FollowsRabbitMq = true }).ToArray();
        var first = MessageSections.TrySplit(stored, out _) ? Deliver(input) : throw new InvalidDataException("A delivery is malformed.");
        if (!Deliver(first).AsSpan().SequenceEqual(first))
        {
            throw new InvalidDataException("The message does not round-trip.");
        }

        var routed = MessageDecoder.Decode(MessageEncoder.ToBatch([Import(input)], 0), 0, "q")[0].Message;
        if (!MessageSections.TrySplit(SectionEncoder.Encode(routed, new() { FollowsRabbitMq = true }), out _))
        {
            throw new InvalidDataException("A delivery from an ordinary queue is malformed.");
        }

        static QueueMessage Import(byte[] sent) => SenderFields.Import(SectionDecoder.Decode(sent, "q", true), allowsCopies: false);

        static byte[] Deliver(byte[] sent) => SectionEncoder.Encode(
            MessageDecoder.Decode(MessageEncoder.ToBatch([SectionDecoder.Decode(sent, "q")], 0), 0, "q")[0].Message,
            new() { DefaultKey = "q" }).ToArray();
    }

    private static async Task CheckConnectionsAsync(CheckReport report, int seed, int frames)
    {
        var log = new AmqpFuzz.ErrorLog();
        var (kafka, queues) = await AmqpFuzz.StartNodeAsync(log);
        await using var node = kafka;
        var entities = new EntityDirectory(queues, queues.Context.Self);
        await entities.CreateAsync(new(BusKind.Queue, "entity") { LockDurationMs = 1000 });
        await entities.CreateAsync(new(BusKind.Queue, "sessions") { RequiresSession = true });
        await entities.CreateAsync(new(BusKind.Topic, "topic"));
        await entities.CreateAsync(new(BusKind.Subscription, "topic/Subscriptions/s"));
        await new QueueSession(queues, queues.Context.Self, VirtualHostDefinition.Default, null)
            .DeclareQueueAsync("queue", isDurable: true, isExclusive: false, isAutoDelete: false, FieldTable.Empty);
        var (sessions, sent, delivered) = (0, 0, 0);
        await Task.WhenAll(Enumerable.Range(0, ConcurrentSessions).Select(async _ =>
        {
            while (Volatile.Read(ref sent) < frames && log.Errors.IsEmpty)
            {
                var session = new Amqp10FuzzSession(queues.Context, seed + Interlocked.Increment(ref sessions));
                await session.RunAsync().ContinueWith(run => log.Add(run.Exception), TaskScheduler.Default);
                Interlocked.Add(ref sent, session.Frames);
                Interlocked.Add(ref delivered, session.Deliveries);
            }
        }));
        report.Add(
            "connections", log.Errors.IsEmpty && delivered > 0,
            $"seed {seed}: {sessions} connections, {sent} steps, {delivered} deliveries {log.Errors.FirstOrDefault()}");

        var held = (await queues.ListStatsAsync())
            .Values.Sum(static stats => stats.Consumers + (stats.Bus is null ? stats.Unacknowledged : 0));
        var listed = (await queues.Clients.ListAsync()).Clients!.Length;
        report.Add("cleanup", held + listed == 0, $"{held} consumers and unsettled messages of ordinary queues, {listed} connections");
    }
}
