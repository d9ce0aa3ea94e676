using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Model.Security;

namespace ActorBroker.Connect.State;

/// <summary>Encrypts the settings of connectors and tasks as a whole, because a plug-in can take a secret under any name.</summary>
internal static class ConfigEncryption
{
    private const string Member = "encrypted";

    /// <summary>The settings by which a restore finds a connector's topics without a key.</summary>
    private static readonly string[] Readable = ["name", "connector.class", "topics", "topics.regex", "offsets.storage.topic"];

    /// <inheritdoc cref="KeyRing.Encrypt" path="/exception"/>
    public static ConfigRecord Encrypt(this ConfigRecord record, KeyRing keys)
    {
        if (keys.ActiveId is null || record is not { HasSettings: true, Value: { } value })
        {
            return record;
        }

        var readable = JsonElement.Parse(value).GetProperty("properties").EnumerateObject().Where(static one => Readable.Contains(one.Name))
            .Select(static one => KeyValuePair.Create(one.Name, one.Value.GetString()!));
        var stored = new JsonObject { ["properties"] = ConfigRecord.ToJson(readable), [Member] = keys.Encrypt(value, record.Key) };
        return record with { Value = ConfigRecord.Format(stored) };
    }

    /// <summary>Decrypts a record. A failure is noted in the result, because a later record may replace this one.</summary>
    public static ConfigRecord Decrypt(this ConfigRecord record, KeyRing keys)
    {
        if (record is not { HasSettings: true, Value: { } value } || FindEncrypted(value) is not { } encrypted)
        {
            return record;
        }

        try
        {
            return record with { Value = keys.Decrypt(encrypted, record.Key), Protection = new(KeyRing.KeyIdOf(encrypted), null) };
        }
        catch (EncryptionException error)
        {
            return record with { Protection = new(KeyRing.KeyIdOf(encrypted), error.Message) };
        }
    }

    /// <summary>Returns the records that store a connector again, unless it is under the active key or cannot be decrypted.</summary>
    public static ConfigRecord[] Renew(ConfigState state, string name, string? activeKey)
    {
        var stored = state.Protections.GetValueOrDefault(name, []);
        var connector = state.Find(name);
        if (stored.Values.All(protection => protection.KeyId == activeKey) || connector?.DecryptionError is not null)
        {
            return [];
        }

        ConfigRecord[] records = [];
        if (connector is not null)
        {
            // The order preserves whether the tasks are current. A connector plans them again if they are not.
            var settings = ConfigRecord.Connector(name, connector.Settings, connector.Owner);
            var tasks = connector.TasksVersion >= 0 ? ConfigRecord.Tasks(name, connector.Tasks) : [];
            var isCurrent = connector.HasCurrentTasks && stored.Values.All(static protection => protection.Error is null);
            records = isCurrent ? [settings, .. tasks] : [.. tasks, settings];
        }

        var unused = stored.Keys.Except(records.Select(static record => record.Key));
        return [.. records, .. unused.Select(static key => new ConfigRecord(key, null))];
    }

    private static string? FindEncrypted(string value)
    {
        try
        {
            return JsonElement.Parse(value).TryGetProperty(Member, out var found) ? found.GetString() : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null; // The state reports the invalid record.
        }
    }
}

/// <summary>How a record with settings is stored.</summary>
/// <param name="KeyId">Null if it is in the clear.</param>
/// <param name="Error">Why it cannot be decrypted, or null.</param>
internal readonly record struct RecordProtection(string? KeyId, string? Error);
