using ActorBroker.Connect;
using ActorBroker.Model.Options;

namespace ActorBroker.Connectors.Iceberg.Catalogs;

/// <summary>The parts of a location such as <c>abfss://CONTAINER@ACCOUNT.dfs.core.windows.net/PATH</c>.</summary>
internal sealed record AzureLocation(string Container, string Host)
{
    private const string NameSetting = "adls.auth.shared-key.account.name";
    private const string KeySetting = "adls.auth.shared-key.account.key";

    private string Account => Host.Split('.')[0];

    /// <summary>Returns null for any other kind of location.</summary>
    public static AzureLocation? Parse(string location) =>
        location.Split('/', 4) is ["abfs:" or "abfss:" or "wasb:" or "wasbs:", "", var authority, ..]
        && authority.Split('@') is [{ Length: > 0 } container, var host] ? new(container, host) : null;

    /// <param name="config">Java's names of the settings. As there, a "connection string" is the endpoint's URL.</param>
    /// <exception cref="PluginSettingsException">The settings are incomplete or invalid.</exception>
    public AzureBlobOptions OptionsFrom(IReadOnlyDictionary<string, string> config, bool allowsIdentity)
    {
        var token = ForAccount("adls.sas-token.");
        var options = new AzureBlobOptions
        {
            AccountName = config.GetValueOrDefault(NameSetting, Account),
            AccountKey = token is null && config.TryGetValue(KeySetting, out var key) ? new(key) : null,
            SasToken = token is null ? null : new(token),
            Endpoint = (ForAccount("adls.connection-string.") ?? $"https://{Host}").Replace(".dfs.", ".blob.", StringComparison.Ordinal),
        };
        List<PluginSettingError> errors =
            [.. options.Check(allowsIdentity).Select(rule => new PluginSettingError(NameOf(rule.Key), rule.Problem))];
        return errors is [] ? options : throw new PluginSettingsException(errors);

        string? ForAccount(string prefix) => config.GetValueOrDefault(prefix + Host) ?? config.GetValueOrDefault(prefix + Account);
    }

    private string NameOf(string key) =>
        "iceberg.catalog." + key switch { "account-name" => NameSetting, "endpoint" => "adls.connection-string." + Host, _ => KeySetting };
}
