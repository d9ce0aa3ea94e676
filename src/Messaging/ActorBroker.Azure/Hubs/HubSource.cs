using ActorBroker.Azure.Messages;
using ActorBroker.Azure.Nodes;
using ActorBroker.Azure.Wire;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Queues.Hubs;
using ActorBroker.Queues.Messages;
using ActorBroker.Services.Runtime.Logs;
using ActorBroker.Services.Runtime.State;
using Amqp.Framing;
using Amqp.Types;

namespace ActorBroker.Azure.Hubs;

/// <summary>Delivers events for a link's credit: those of a consumer group's partition, or those of a whole hub.</summary>
internal sealed class HubSource : LinkSource, IAsyncDisposable
{
    private const int MaxPollCount = 500;
    private const string Stolen = "amqp:link:stolen";
    private const string LastEventCapability = "com.microsoft:enable-receiver-runtime-metric";

    private readonly Hub hub;
    private readonly ISourceLink link;
    private readonly TopicPartition? partition;
    private readonly PartitionClaim? claim;
    private readonly Map filter;
    private readonly HubReader reader;
    private readonly bool reportsLastEvent;
    private readonly CancellationTokenSource stopping;
    private readonly List<ConsumeResult> polled = [];
    private readonly Queue<(QueueMessage Event, DeliveryStamp Stamp)> backlog = [];
    private readonly ChangeSignal changed = new();
    private Task holding = Task.CompletedTask;
    private Task reading = Task.CompletedTask;
    private PartitionTail? tail;

    /// <param name="partition">Null for all partitions.</param>
    /// <param name="claim">Null for all partitions.</param>
    /// <param name="bookmark">Null for all partitions.</param>
    public HubSource(Hub hub, ISourceLink link, TopicPartition? partition, PartitionClaim? claim, HubBookmark? bookmark)
    {
        (this.hub, this.link, this.partition, this.claim, filter) = (hub, link, partition, claim, EventSelector.FindFilter(link.Request));
        var selector = EventSelector.Parse(filter.Count == 0 ? null : MapLookup.AsText(filter.Values.First()) ?? "");
        if (partition is null && selector.Start == EventStart.Offset && hub.PartitionCount > 1)
        {
            throw new ConditionException(
                Conditions.ArgumentError, $"An offset needs a partition. Receive from {hub.Topic}/ConsumerGroups/GROUP/Partitions/ID.");
        }

        reportsLastEvent = partition is not null && link.Request.DesiredCapabilities?.Contains(new Symbol(LastEventCapability)) == true;
        (reader, stopping) = (new(hub, partition, selector, bookmark), CancellationTokenSource.CreateLinkedTokenSource(link.Closing));
    }

    public override int BufferBytes => LogReader.BufferBytes;

    public override bool HasBacklog => backlog.Count > 0;

    /// <summary>Completes when the reader has its position and its partition. After an error, the source is disposed.</summary>
    public async Task<LinkSource> OpenAsync()
    {
        try
        {
            // A reader with a bad position must not displace the owner.
            await reader.StartAsync(stopping.Token);
            await (claim is null ? Task.CompletedTask : ClaimAsync(claim));
            reading = FailLinkAfterAsync(ReadAsync());
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    public override void Describe(Attach response, Source source)
    {
        source.FilterSet = filter.Count > 0 ? filter : null;
        response.OfferedCapabilities = reportsLastEvent ? [new(LastEventCapability)] : response.OfferedCapabilities;
    }

    public override void Check() => hub.Check(AclOperation.Read);

    public override void Pump()
    {
        while (link.CanSend && backlog.TryDequeue(out var next))
        {
            link.Send(next.Event, next.Stamp);
        }

        changed.Raise();
    }

    public override async Task DrainAsync()
    {
        var ends = await reader.ListEndsAsync(stopping.Token);
        await WaitUntilAsync(() => backlog.Count >= link.Credit || (polled is [] && reader.HasReached(ends)));
    }

    public override Task CloseAsync() => DisposeAsync().AsTask();

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await Task.WhenAll(holding, reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await reader.DisposeAsync().ConfigureAwait(false);
        stopping.Dispose();
    }

    private async Task ClaimAsync(PartitionClaim wanted)
    {
        var context = hub.User.Context;
        var lost = holding = HoldAsync(wanted);
        var held = wanted.WhenHeldAsync(stopping.Token)
            .WaitAsync(TimeSpan.FromMilliseconds(context.Options.Queues.RequestTimeoutMs), context.Time);
        await await Task.WhenAny(lost, held);
        holding = FailLinkAfterAsync(lost);
    }

    private async Task HoldAsync(PartitionClaim wanted) =>
        throw new ConditionException(Stolen, await wanted.HoldAsync(stopping.Token), 410);

    private async Task FailLinkAfterAsync(Task work)
    {
        try
        {
            await work;
        }
        catch (Exception error) when (!stopping.IsCancellationRequested)
        {
            link.Fail(error);
        }
    }

    /// <summary>Unlike <see cref="ChangeSignal.UntilAsync"/>, this checks the condition in the mailbox.</summary>
    private async Task WaitUntilAsync(Func<bool> condition)
    {
        while (!condition())
        {
            await changed.Next.WaitAsync(stopping.Token);
        }
    }

    private async Task ReadAsync()
    {
        for (var stop = stopping.Token; ; changed.Raise())
        {
            await WaitUntilAsync(() => backlog.Count == 0 && link.Credit > 0);
            await reader.PollAsync(polled, (int)Math.Min(link.Credit, MaxPollCount), stop);
            if (polled is [.., var last])
            {
                var annotations = reportsLastEvent ? await DescribeLastEventAsync(last, stop) : null;
                await (claim?.WhenHeldAsync(stop) ?? Task.CompletedTask);

                // The records may be those of a new topic with the same name.
                Check();
                polled.ForEach(record => backlog.Enqueue((EventRecords.ToEvent(record, hub.User.Context), new()
                {
                    Sequence = record.Offset,
                    Offset = record.Offset,
                    EnqueuedMs = PartitionTail.ClampTime(record.TimestampMs),
                    DeliveryAnnotations = annotations,
                })));
                polled.Clear();
                link.Wake();
            }
        }
    }

    private async Task<Map> DescribeLastEventAsync(ConsumeResult lastRead, CancellationToken stop)
    {
        tail = await PartitionTail.ReadAsync(hub.Client, partition!.Value, tail, lastRead, stop);
        Map annotations = new() { [new Symbol("runtime_info_retrieval_time_utc")] = hub.User.Context.Time.GetUtcNow().UtcDateTime };
        return tail.Describe(annotations, static name => new Symbol(name));
    }
}
