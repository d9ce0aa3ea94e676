using System.Collections.Immutable;

namespace ActorBroker.Metadata.Tests;

public sealed class QuotaCommandTests
{
    private const string Rate = "producer_byte_rate";

    [Theory]
    [InlineData("", Rate, 1, "Invalid empty client quota entity")]
    [InlineData("user=a user=b", Rate, 1, "duplicate entity entry user")]
    [InlineData("client-id= ", Rate, 1, "Empty client-id not supported")]
    [InlineData("group=a", Rate, 1, "Unhandled client quota entity type: group")]
    [InlineData("ip=127.0.0.1 user=a", Rate, 1, "IP entity should not be used with User/ClientId")]
    [InlineData("user=a", "connection_creation_rate", 1, "Invalid configuration key connection_creation_rate")]
    [InlineData("ip=127.0.0.1", Rate, 1, "Invalid configuration key producer_byte_rate")]
    [InlineData("user=a", "SCRAM-SHA-256", 1, "Invalid configuration key SCRAM-SHA-256")]
    [InlineData("user=a", Rate, 0, "Quota producer_byte_rate must be greater than 0")]
    [InlineData("user=a", "request_percentage", -0.5, "Quota request_percentage must be greater than 0")]
    [InlineData("user=a", "request_percentage", double.NaN, "Quota request_percentage must be greater than 0")]
    [InlineData("user=a", Rate, 1.5, "producer_byte_rate cannot be a fractional value.")]
    [InlineData("user=a", Rate, 1e19, "Proposed value for producer_byte_rate is too large")]
    [InlineData("ip=127.0.0.1", "connection_creation_rate", 3e9, "Proposed value for connection_creation_rate is too large")]
    public void What_cannot_be_a_quota_is_refused_with_the_reason(string entity, string key, double limit, string reason)
    {
        var controller = new TestController();

        var verdict = Assert.Single(Alter(controller, (entity, key, limit)));

        Assert.Equal(MetadataError.InvalidRequest, verdict.Error);
        Assert.Contains(reason, verdict.Message);
        Assert.Empty(controller.LastEvents);
    }

    [Fact]
    public void Entities_are_altered_each_for_itself_in_one_decision()
    {
        var controller = new TestController();

        var verdicts = Alter(controller, ("user=a", Rate, 5), ("user=b", Rate, 0), ("user=* client-id=c", "request_percentage", 0.5), ("user=d", Rate, 1), ("user=d", Rate, 2));

        Assert.Equal([true, false, true, false, false], verdicts.Select(verdict => verdict.IsOk));
        Assert.Equal(5, controller.Image.QuotasOf(new QuotaEntity("a", null))[Rate]);
        Assert.Equal(0.5, controller.Image.QuotasOf(new QuotaEntity(QuotaEntity.Default, "c"))["request_percentage"]);
        Assert.Equal(2, controller.Image.Quotas.Count);
    }

    [Fact]
    public void What_changes_nothing_writes_nothing()
    {
        var controller = new TestController();
        Alter(controller, ("user=a", Rate, 5));

        Assert.True(Alter(controller, ("user=a", Rate, 5))[0].IsOk);
        Assert.Empty(controller.LastEvents);
        Assert.True(Alter(controller, ("user=a", "consumer_byte_rate", null))[0].IsOk);
        Assert.Empty(controller.LastEvents);
    }

    [Fact]
    public void A_quota_that_is_removed_leaves_nothing()
    {
        var controller = new TestController();
        Alter(controller, ("user=a", Rate, 5));

        Alter(controller, ("user=a", Rate, null));

        Assert.Empty(controller.Image.Quotas);
    }

    [Fact]
    public void What_is_only_to_be_looked_at_is_not_changed()
    {
        var controller = new TestController();

        var reply = controller.Do<AlterQuotasReply>(new AlterQuotas([Alteration("user=a", Rate, 5)], ValidateOnly: true));

        Assert.True(reply.Verdicts[0].IsOk);
        Assert.Empty(controller.Image.Quotas);
    }

    [Fact]
    public void Too_many_changes_at_once_change_none()
    {
        var controller = new TestController();

        var verdicts = Alter(controller, [.. Enumerable.Range(0, 10_001).Select(user => ($"user={user}", Rate, (double?)1))]);

        Assert.All(verdicts, verdict => Assert.Equal(MetadataError.PolicyViolation, verdict.Error));
        Assert.Empty(controller.Image.Quotas);
    }

    /// <summary>The quotas from the least to the most important one: each that is added counts from then on.</summary>
    [Fact]
    public void The_most_exact_quota_counts_and_says_what_is_counted_together()
    {
        (QuotaEntity Entity, string User, string ClientId)[] levels =
        [
            (new(null, ""), "", "c"), (new(null, "c"), "", "c"), (new("", null), "u", ""), (new("", ""), "u", "c"), (new("", "c"), "u", "c"), (new("u", null), "u", ""), (new("u", ""), "u", "c"), (new("u", "c"), "u", "c"),
        ];
        var image = ClusterImage.Empty.Apply(new ClientQuotaChanged(new QuotaEntity("other", "c"), Rate, 99)).Apply(new ClientQuotaChanged(new QuotaEntity("u", "c"), "consumer_byte_rate", 99));
        Assert.Null(AppliedQuota.Find(image, QuotaKey.ProducerByteRate, "u", "c"));

        for (var i = 0; i < levels.Length; i++)
        {
            image = image.Apply(new ClientQuotaChanged(levels[i].Entity, Rate, i + 1));

            Assert.Equal(new AppliedQuota(i + 1, levels[i].Entity, levels[i].User, levels[i].ClientId), AppliedQuota.Find(image, QuotaKey.ProducerByteRate, "u", "c"));
        }
    }

    private static ImmutableArray<Verdict> Alter(TestController controller, params (string Entity, string Key, double? Limit)[] quotas) =>
        controller.Do<AlterQuotasReply>(new AlterQuotas([.. quotas.Select(quota => Alteration(quota.Entity, quota.Key, quota.Limit))], ValidateOnly: false)).Verdicts;

    /// <param name="entity">For example <c>user=a client-id=*</c>, with a star for the default.</param>
    private static QuotaAlteration Alteration(string entity, string key, double? limit) => new(
        [.. entity.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(part => part.Split('=')).Select(part => new QuotaEntityPart(part[0], part[1] == "*" ? null : part[1]))], [new QuotaEdit(key, limit)]);
}
