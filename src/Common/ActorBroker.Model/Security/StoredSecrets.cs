using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.Model.Security;

/// <summary>The objects of one kind whose secrets are stored under one key.</summary>
/// <param name="Kind">What they are, such as "the passwords of connectors".</param>
/// <param name="Topic">The topic that stores them; null for the metadata.</param>
/// <param name="KeyId">Null if they are in the clear.</param>
/// <param name="Names">The first few names, and the number of further ones.</param>
internal sealed record StoredSecrets(string Kind, string? Topic, string? KeyId, string Names)
{
    private const int MaxNames = 5;

    public static IEnumerable<StoredSecrets> Of(string kind, string? topic, IEnumerable<(string Name, string? KeyId)> secrets) =>
        from secret in secrets.Distinct().OrderBy(static secret => secret.Name, StringComparer.Ordinal)
        group secret.Name by secret.KeyId into same
        let rest = same.Count() > MaxNames ? $" and {same.Count() - MaxNames} more" : ""
        select new StoredSecrets(kind, topic, same.Key, string.Join(", ", same.Take(MaxNames)) + rest);

    public override string ToString() => $"{Kind} ({Names}) in {(Topic is null ? "the cluster metadata" : $"topic {Topic}")}";
}

/// <summary>A broker's read-only entry of DescribeConfigs about encryption at rest. It is returned only when requested by name.</summary>
/// <param name="ActiveKey">The id of the key with which the cluster encrypts; null for none.</param>
/// <param name="FirstKey">The id of the key that this broker proposes; null for none.</param>
/// <param name="Keys">The ids of all keys of this broker.</param>
/// <param name="UnreadTopics">The topics with secrets whose service does not run on this broker at the moment.</param>
internal sealed record SecretsReport(
    string? ActiveKey,
    string? FirstKey,
    IReadOnlyList<string> Keys,
    IReadOnlyList<string> LostKeys,
    IReadOnlyList<StoredSecrets> Secrets,
    IReadOnlyList<string> UnreadTopics)
{
    public const string EntryName = "actorbroker.encryption";

    public static SecretsReport? Parse(string? value) =>
        value is null ? null : JsonSerializer.Deserialize(value, SecretsJson.Default.SecretsReport);

    public string Format() => JsonSerializer.Serialize(this, SecretsJson.Default.SecretsReport);
}

/// <summary>A service that stores secrets in its state topic.</summary>
internal interface ISecretHolder
{
    /// <summary>Returns null until the topic has been read.</summary>
    IEnumerable<StoredSecrets>? ListSecrets();
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(SecretsReport))]
internal sealed partial class SecretsJson : JsonSerializerContext;
