namespace ActorBroker.Metadata.Tests;

public sealed class FeatureCommandTests
{
    private static readonly Feature Transactions = Feature.TransactionVersion;

    [Fact]
    public void A_new_cluster_is_at_the_newest_level() => Assert.Equal(2, ClusterImage.Empty.LevelOf(Transactions));

    [Fact]
    public void A_level_goes_down_and_up_again()
    {
        var older = ClusterImage.Empty.After(Update(0, FeatureChange.SafeDowngrade), out var down);
        var newer = older.After(Update(1, FeatureChange.Upgrade), out var up);

        Assert.Equal((Verdict.Ok, Verdict.Ok), (((VerdictReply)down).Verdict, ((VerdictReply)up).Verdict));
        Assert.Equal((0, 1), (older.LevelOf(Transactions), newer.LevelOf(Transactions)));
    }

    [Theory]
    [InlineData("transaction.version", 3, FeatureChange.Upgrade)]
    [InlineData("transaction.version", -1, FeatureChange.UnsafeDowngrade)]
    [InlineData("transaction.version", 0, FeatureChange.Upgrade)]
    [InlineData("transaction.version", 2, FeatureChange.SafeDowngrade)]
    [InlineData("unheard.of", 1, FeatureChange.Upgrade)]
    public void One_level_that_cannot_be_changes_none(string name, short level, FeatureChange change)
    {
        var image = ClusterImage.Empty.After(Update(1, FeatureChange.SafeDowngrade), out _);

        var after = image.After(new UpdateFeatures([new FeatureUpdate(Transactions.Name, 2, FeatureChange.Upgrade), new FeatureUpdate(name, level, change)], ValidateOnly: false), out var reply);

        Assert.Equal(MetadataError.InvalidUpdateVersion, ((VerdictReply)reply).Verdict.Error);
        Assert.Equal(1, after.LevelOf(Transactions));
    }

    [Fact]
    public void What_is_only_to_be_looked_at_is_not_changed() =>
        Assert.Same(ClusterImage.Empty, ClusterImage.Empty.After(new UpdateFeatures([new FeatureUpdate(Transactions.Name, 0, FeatureChange.SafeDowngrade)], ValidateOnly: true), out _));

    [Theory]
    [InlineData("kraft.version", 1)]
    [InlineData("eligible.leader.replicas.version", 1)]
    public void What_Kafka_has_at_its_newest_level_can_be_asked_for_and_not_taken_away(string name, short level)
    {
        ClusterImage.Empty.After(new UpdateFeatures([new FeatureUpdate(name, level, FeatureChange.Upgrade)], ValidateOnly: false), out var same);
        ClusterImage.Empty.After(new UpdateFeatures([new FeatureUpdate(name, (short)(level - 1), FeatureChange.UnsafeDowngrade)], ValidateOnly: false), out var older);

        Assert.Equal((MetadataError.None, MetadataError.InvalidUpdateVersion), (((VerdictReply)same).Verdict.Error, ((VerdictReply)older).Verdict.Error));
    }

    private static UpdateFeatures Update(short level, FeatureChange change) => new([new FeatureUpdate(Transactions.Name, level, change)], ValidateOnly: false);
}
