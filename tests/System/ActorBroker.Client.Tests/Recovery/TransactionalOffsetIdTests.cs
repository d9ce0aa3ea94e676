using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Tests;

public sealed class TransactionalOffsetIdTests : RecoveryTest
{
    [Fact]
    public async Task Offsets_are_committed_by_topic_id_and_a_stale_member_must_abort()
    {
        await using var producer = Producer("transactional.id=x");
        var offsets = new Dictionary<TopicPartition, OffsetAndMetadata> { [new("t", 1)] = new(7) };
        await producer.InitTransactionsAsync();
        producer.BeginTransaction();

        var error = await Assert.ThrowsAsync<KafkaException>(() => producer.SendOffsetsToTransactionAsync(offsets, new("g", 3, "gone")));
        Assert.Equal(ErrorCode.IllegalGeneration, error.Error);
        Assert.Equal(ErrorCode.GroupIdNotFound, Assert.IsType<KafkaException>(error.InnerException).Error);
        await producer.AbortTransactionAsync();

        Kafka.Faults.Answer(ApiKey.TxnOffsetCommit, ErrorCode.UnknownTopicId);
        producer.BeginTransaction();
        await producer.SendOffsetsToTransactionAsync(offsets, new("g"));
        await producer.CommitTransactionAsync();

        await Harness.Eventually.Holds(async () => await Kafka.Admin.ListGroupOffsetsAsync("g") is [{ Offset: 7 }]);
        Assert.All(
            Kafka.Requests.Where(static request => request.Api == ApiKey.TxnOffsetCommit),
            static request => Assert.Equal((6, "t"), (request.Version, request.Partitions[0].Topic)));
    }
}
