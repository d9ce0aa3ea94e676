using System.Diagnostics.Metrics;
using ActorBroker.Engine;
using ActorBroker.Model;
using ActorBroker.Records;
using ActorBroker.Replicas.Partitions;
using ActorBroker.Replicas.Upkeep;
using Harness.Akka;

namespace ActorBroker.Replicas.Tests.Upkeep;

public sealed class TransactionWatchTests
{
    private static readonly ProducerId Producer = new(7);
    private static readonly ProducerEpoch Epoch = new(3);

    [Fact]
    public async Task A_transaction_that_holds_readers_back_for_long_is_named_once()
    {
        await using var node = await TestNode.Start();
        var partition = await node.CreateTopic("t");
        await TestAppend.Send(partition, "before");
        await TestAppend.Admit(partition, Producer, Epoch, 0);
        var begun = await TestAppend.Send(partition, TestAppend.Transactional(Producer, Epoch, 0, "begun"));
        Assert.Equal(ReplicaError.None, begun.Error);
        var log = new LogLines(node.Actors);
        var blocked = 0;
        using var listener = new MeterListener { InstrumentPublished = static (instrument, listener) => Listen(instrument, listener) };
        listener.SetMeasurementEventCallback<int>((_, change, _, _) => Interlocked.Add(ref blocked, change));
        listener.Start();

        node.Actors.ActorOf(ActorProps.Of(() => new TransactionWatchActor(node.Partitions, TimeProvider.System) { Interval = TimeSpan.FromMilliseconds(5), Patience = TimeSpan.FromMilliseconds(20) }));

        await Eventually.Holds(() => Volatile.Read(ref blocked) == 1, "the partition is counted");
        var line = Assert.Single(await log.With("have been blocked")).Text;
        Assert.StartsWith("t-0: read_committed consumers have been blocked at offset 1 since ", line);
        Assert.EndsWith(": producer 7 in epoch 3 has not completed its transaction", line);

        await TestAppend.Send(partition, new TransactionMarker(IsCommit: false, 0).ToBatch(Producer.Value, Epoch.Value, 0), fromClient: false);
        await Eventually.Holds(() => Volatile.Read(ref blocked) == 0, "the partition is not counted any more");
    }

    private static void Listen(Instrument instrument, MeterListener listener)
    {
        if (instrument.Meter.Name == TransactionWatchActor.MeterName)
        {
            listener.EnableMeasurementEvents(instrument);
        }
    }
}
