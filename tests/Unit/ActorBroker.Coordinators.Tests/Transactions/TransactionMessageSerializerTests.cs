using System.Runtime.Serialization;
using ActorBroker.Coordination;
using ActorBroker.Coordination.Transactions;
using ActorBroker.Coordinators.Transactions;
using ActorBroker.Model;
using Akka.Actor;
using Harness.Akka;

namespace ActorBroker.Coordinators.Tests.Transactions;

public sealed class TransactionMessageSerializerTests : IAsyncLifetime
{
    private static readonly RequestToken Token = new(1L << 40);
    private static readonly ProducerIdentity Producer = new(new ProducerId(5_000_000_000), new ProducerEpoch(7));
    private static readonly TopicPartition[] Partitions = [new("t", 3), new("other", 0)];

    private readonly ActorSystem system = ActorSystem.Create("serialiser");

    public static TheoryData<object> Messages => [.. All];

    private static object[] All =>
    [
        new WriteEnds(Token, [new TransactionEnd(Producer, true, 9, TransactionVersion.EpochBump, Partitions), new TransactionEnd(Producer, false, 9, TransactionVersion.Classic, [])]),
        new EndsWritten(Token, [EndOutcome.Written, EndOutcome.Fenced, EndOutcome.NotWritten]),
        new AskCoordinator(Token, [new TransactionPartitions("id", Producer, Partitions, true), new TransactionPartitions("ü", Producer, [], false)]),
        new CoordinatorVerdicts(Token, [CoordinatorError.None, CoordinatorError.ConcurrentTransactions]),
    ];

    private TransactionMessageSerializer Serializer => new((ExtendedActorSystem)system);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => system.Terminate();

    [Fact]
    public void Every_message_that_has_a_wire_form_is_tried_here() => Assert.Equal(TransactionMessageSerializer.Types.Values, All.Select(message => message.GetType()));

    [Theory]
    [MemberData(nameof(Messages), DisableDiscoveryEnumeration = true)]
    public void A_message_is_the_same_after_the_wire(object message) => Assert.Equivalent(message, Read(Serializer.ToBinary(message), message), strict: true);

    [Theory]
    [MemberData(nameof(Messages), DisableDiscoveryEnumeration = true)]
    public void Bytes_that_are_cut_or_followed_by_others_are_refused(object message) => DamagedMessages.AreRefusedWhenCutOrTooLong(Serializer, message);

    [Theory]
    [MemberData(nameof(Messages), DisableDiscoveryEnumeration = true)]
    public void A_byte_that_is_damaged_gives_another_message_or_is_refused_and_nothing_worse(object message) => DamagedMessages.AreOthersOrRefused(Serializer, message);

    [Fact]
    public void A_verdict_that_only_a_newer_node_knows_is_an_error_all_the_same()
    {
        var bytes = Serializer.ToBinary(new CoordinatorVerdicts(Token, [CoordinatorError.ProducerFenced]));
        "Q"u8.CopyTo(bytes.AsSpan(bytes.AsSpan().IndexOf("Prod"u8)));

        Assert.Equal([CoordinatorError.UnknownServerError], ((CoordinatorVerdicts)Serializer.FromBinary(bytes, "PR")).Verdicts);
    }

    [Fact]
    public void What_is_no_message_about_transactions_is_neither_written_nor_read()
    {
        Assert.Throws<ArgumentException>(() => Serializer.ToBinary("text"));
        Assert.Throws<SerializationException>(() => Serializer.FromBinary([1], "W2"));
    }

    private object Read(byte[] bytes, object message) => Serializer.FromBinary(bytes, Serializer.Manifest(message));
}
