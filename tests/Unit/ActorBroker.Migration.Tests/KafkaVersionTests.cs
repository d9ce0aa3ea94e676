using ActorBroker.Metadata;
using ActorBroker.Metadata.Quorum;
using ActorBroker.Model.Configs;
using ActorBroker.Storage.Files;

namespace ActorBroker.Migration.Tests;

public sealed class KafkaVersionTests : IDisposable
{
    private readonly KafkaDirectory kafka = new("kraft-4.4.zip");

    public void Dispose() => kafka.Dispose();

    [Theory]
    [InlineData("kraft.zip", 30, 1)]
    [InlineData("kraft-4.4.zip", 33, 2)]
    public void An_import_retains_the_levels(string archive, int metadataLevel, int shareLevel)
    {
        using var directory = new KafkaDirectory(archive);

        directory.Import();

        Assert.Equal((metadataLevel, shareLevel), Levels(directory.Target));
    }

    [Fact]
    public void An_export_for_4_4_omits_nothing_of_4_4()
    {
        kafka.Import();

        var report = kafka.Export(kafka.Target, kafka.Back, ExportTarget.Latest);

        Assert.Empty(report.Notes);
        Assert.Equal((33, 2), Levels(kafka.Back));
        Assert.Equal(2, Read(kafka.Back).Image.Configs[ConfigResource.Topic("dlq.orders")].Count);
    }

    [Fact]
    public void The_default_export_is_for_4_3_and_reports_what_that_loses()
    {
        kafka.Import();

        var report = kafka.Export(kafka.Target, kafka.Back);

        Assert.Equal((30, 1), Levels(kafka.Back));
        Assert.False(Read(kafka.Back).Image.Configs.ContainsKey(ConfigResource.Topic("dlq.orders")));
        Assert.Collection(
            report.Notes,
            static note => Assert.Contains("has no errors.deadletterqueue.group.enable, max.decompressed.message.bytes", note),
            static note => Assert.Contains("10.0.0.0/8 matches no client", note),
            static note => Assert.Contains("metadata.version is lowered to 30", note),
            static note => Assert.Contains("share.version is lowered to 1", note));
        Assert.All(report.Notes, static note => Assert.Contains("--kafka-version 4.4", note));
    }

    [Fact]
    public void Dead_letters_at_level_1_get_the_level_that_Kafka_needs()
    {
        var image = ClusterImage.Empty.Apply(new ConfigChanged(ConfigResource.Group("queue"), GroupConfigs.DeadLetterTopic, "dlq.orders"));

        Assert.Equal(2, ImageTranslation.ToKafka(image, ExportTarget.Latest, []).LevelOf(Feature.ShareVersion));
        Assert.Equal(1, ImageTranslation.ToKafka(ClusterImage.Empty, ExportTarget.Latest, []).LevelOf(Feature.ShareVersion));
    }

    [Theory]
    [InlineData("metadata.version", 34)]
    [InlineData("share.version", 3)]
    [InlineData("future.version", 1)]
    public void A_newer_Kafka_is_named_as_the_cause(string feature, short level)
    {
        var (image, end) = Read(kafka.Source);
        Write(image with { Features = image.Features.SetItem(feature, level) }, end);

        Assert.Matches($"{feature} at level {level}.*Kafka version newer than 4.4.*Upgrade ActorBroker", kafka.Refusal());
    }

    [Fact]
    public void Bootstrap_records_that_the_cluster_never_adopted_are_ignored()
    {
        Write(ClusterImage.Empty.Apply(new FeatureLevelSet("future.version", 1)), JournalPosition.Beginning);

        Assert.Equal((33, 2), Levels(kafka.Source));
    }

    [Fact]
    public void A_range_with_leading_zeros_keeps_its_text_and_its_meaning()
    {
        var imported = ImageTranslation.ToActorBroker(WithAclHost("010.100.000.0/16"), []);
        Write(imported, Read(kafka.Source).End);

        var acl = Read(kafka.Source).Image.Acls.ById.Single().Value;

        Assert.Equal(("010.100.000.0/16", "10.100.0.0/16"), (acl.Host, acl.EffectiveHost));
    }

    [Fact]
    public void An_import_reports_a_range_that_an_older_Kafka_ignored()
    {
        var notes = new List<string>();

        ImageTranslation.ToActorBroker(WithAclHost("10.0.0.0/8").Apply(new FeatureLevelSet("metadata.version", 30)), notes);

        Assert.Contains("10.0.0.0/8", Assert.Single(notes));
    }

    [Theory]
    [InlineData("010.0.0.0/8")]
    [InlineData("::ffff:10.0.0.0/104")]
    public void An_export_reports_a_range_that_Kafka_reads_differently(string host)
    {
        var notes = new List<string>();

        ImageTranslation.ToKafka(WithAclHost(host), ExportTarget.Latest, notes);

        Assert.Contains(host, Assert.Single(notes));
    }

    [Fact]
    public void An_export_rejects_a_mirror() => Assert.Contains("--link east with --promote", Assert.Throws<MigrationException>(() =>
        ImageTranslation.ToKafka(WithMirror(MirrorState.Mirroring), ExportTarget.Latest, [])).Message);

    [Fact]
    public void An_export_after_the_switch_has_no_trace_of_the_link()
    {
        var notes = new List<string>();

        var exported = ImageTranslation.ToKafka(WithMirror(MirrorState.Stopped), ExportTarget.Latest, notes);

        Assert.Contains("cluster link east", Assert.Single(notes));
        Assert.DoesNotContain("mirror.version", exported.Features.Keys);
        Assert.Empty(MirrorEvents.Kinds.SelectMany(kind => kind.Difference(ClusterImage.Empty, exported)));
    }

    [Fact]
    public void An_export_waits_until_the_remote_records_are_given_up()
    {
        var image = Read(kafka.Source).Image;
        var topic = image.TopicNames.Keys.First();
        var segment = new RemoteSegment(Guid.NewGuid(), new(0), new(1), 1, 0, default, []) { State = RemoteSegmentState.Finished };
        image = image.Apply(new RemoteTopicAdded(topic, "t")).Apply(new RemoteSegmentSet(new(topic, 0), segment));
        Assert.Throws<MigrationException>(() => ImageTranslation.ToKafka(image, ExportTarget.Latest, []));

        var exported = ImageTranslation.ToKafka(image.Apply(new RemoteTopicDiscarded(topic)), ExportTarget.Latest, []);

        Assert.False(exported.HasUsedTiering);
        Assert.DoesNotContain("tiering.version", exported.Features.Keys);
    }

    private ClusterImage WithMirror(MirrorState state)
    {
        var (image, link) = (Read(kafka.Source).Image, Guid.NewGuid());
        return image.Apply(new FeatureLevelSet("mirror.version", 1))
            .Apply(new ClusterLinkRemoved(Guid.Empty))
            .Apply(new ClusterLinkSet(new(link, "east", new("source:9092", ".*"), "id")))
            .Apply(new MirrorTopicSet(image.TopicNames.Keys.First(), link, "t", default, state, IsFailover: false))
            .Apply(new ProducerIdFloorRaised(7));
    }

    private ClusterImage WithAclHost(string host)
    {
        var image = Read(kafka.Source).Image;
        var (id, acl) = image.Acls.ById.Single();
        return image.Apply(new AclDeleted(id)).Apply(new AclCreated(id, acl with { Host = host }));
    }

    private void Write(ClusterImage image, JournalPosition position) =>
        new StoredMetadata(image, position).Write(RealFileSystem.Instance, kafka.Source, nowMs: 0);

    private static StoredMetadata Read(string directory) => StoredMetadata.TryRead(RealFileSystem.Instance, directory)!;

    private static (int Metadata, int Share) Levels(string directory)
    {
        var levels = Read(directory).Image.Features;
        return (levels["metadata.version"], levels["share.version"]);
    }
}
