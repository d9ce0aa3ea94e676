using ActorBroker.SchemaRegistry.Decisions;
using ActorBroker.SchemaRegistry.State;
using ActorBroker.Schemas;

namespace ActorBroker.SchemaRegistry.Tests.Service;

/// <summary>Valid stored schemas cannot make a small request arbitrarily expensive.</summary>
public sealed class StoredSchemaLimitTests
{
    private static readonly SubjectName Subject = SubjectName.Parse("s");

    [Fact]
    public void A_search_for_tags_limits_the_size_of_its_paths()
    {
        var fields = string.Join(',', Enumerable.Range(0, 200).Select(static index => $"\"{index}\":true"));
        var text = $$"""{"properties":{"{{new string('a', 50_000)}}":{"properties":{ {{fields}} } } } }""";
        var schema = ParsedSchema.Parse(SchemaFormat.Json, new(text));

        Assert.Contains("findTags", Assert.Throws<FormatException>(() => SchemaTags.Find(schema, ["*"])).Message);
    }

    [Fact]
    public void A_transitive_check_limits_the_size_of_the_versions_with_their_references()
    {
        var large = $$"""{"type":"fixed","name":"A","size":1,"doc":"{{new string('a', 900_000)}}"}""";
        var referrer = new SchemaContent(SchemaFormat.Avro, "[\"A\"]", [new("A", "a", 1)], null, null);
        var state = StateOf(
        [
            RegistryRecord.Of(new StoredVersion(SubjectName.Parse("a"), 1, 99, referrer with { Text = large, References = [] }, default)),
            RegistryRecord.Of(Subject, new SubjectConfig(CompatibilityLevel: "FULL_TRANSITIVE")),
            .. Enumerable.Range(1, 40).Select(number => RegistryRecord.Of(new StoredVersion(Subject, number, number, referrer, default))),
        ]);

        var rejection = Assert.Throws<RegistryRejection>(() => CompatibilityCheck.Run(Candidate(state, new())));

        Assert.Equal(RegistryCode.InvalidSchema, rejection.Code);
        Assert.Contains("40 versions", rejection.Message);
    }

    [Fact]
    public void A_repeated_look_up_does_not_copy_the_stored_metadata()
    {
        var metadata = new SchemaMetadata(Properties: new Dictionary<string, string> { ["note"] = new('a', 500_000) });
        var content = new SchemaContent(SchemaFormat.Avro, "\"int\"", [], metadata, null);
        var (state, parser) = (StateOf([RegistryRecord.Of(new StoredVersion(Subject, 1, 1, content, default))]), new StoredSchemaParser());
        Assert.Empty(Candidate(state, parser).FindInSubject(deleted: false));

        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Empty(Candidate(state, parser).FindInSubject(deleted: false));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 500_000);
    }

    [Fact]
    public void Metadata_has_a_limited_number_of_entries()
    {
        var metadata = new SchemaMetadata(Sensitive: [.. Enumerable.Range(0, 10_001).Select(static index => $"{index}")]);
        Func<object>[] requests =
        [
            () => new SchemaCandidate(new(), new(), Subject, new("\"int\"", Metadata: metadata), normalize: false, allowDeleted: false),
            () => ScopeSettings.UpdateConfig(new(), Subject, new(OverrideMetadata: metadata)),
        ];

        Assert.All(requests, static request => Assert.Equal(RegistryCode.TooLarge, Assert.Throws<RegistryRejection>(request).Code));
    }

    private static RegistryState StateOf(RegistryRecord[] records) => RegistryBatch.Of(new(), records, nowMs: 0).Next;

    private static SchemaCandidate Candidate(RegistryState state, StoredSchemaParser parser) =>
        new(state, parser, Subject, new("\"int\"", Metadata: new()), normalize: false, allowDeleted: false);
}
