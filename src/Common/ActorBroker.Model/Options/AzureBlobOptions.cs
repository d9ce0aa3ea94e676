using System.Buffers.Text;
using ActorBroker.Model.Security;

namespace ActorBroker.Model.Options;

/// <summary>The connection to Azure Blob Storage. It applies if the store is an azure:// URL.</summary>
internal sealed record AzureBlobOptions
{
    /// <summary>The name of the storage account.</summary>
    [NodeSetting("account-name")]
    public string? AccountName { get; init; }

    /// <summary>The account's key. Without a key or a SAS token, the Azure SDK finds an identity, such as the machine's.</summary>
    [NodeSetting("account-key")]
    public Secret? AccountKey { get; init; }

    /// <summary>A shared access signature that allows reading, writing, deleting and listing in the container.</summary>
    [NodeSetting("sas-token")]
    public Secret? SasToken { get; init; }

    /// <summary>The URL of the account's blob service. With null, it is that of the account in Azure's public cloud.</summary>
    [NodeSetting("endpoint")]
    public string? Endpoint { get; init; }

    /// <summary>Returns what is wrong with the settings, each with the setting's name in a node's configuration.</summary>
    /// <param name="allowsIdentity">Whether the process's own identity may be used.</param>
    public IEnumerable<(string Key, string Problem)> Check(bool allowsIdentity)
    {
        var url = Uri.TryCreate(Endpoint, UriKind.Absolute, out var parsed) ? parsed : null;
        var usesIdentity = AccountKey is null && SasToken is null;
        (bool IsValid, string Key, string Problem)[] rules =
        [
            (AccountName is { Length: >= 3 and <= 24 } && AccountName.All(char.IsAsciiLetterOrDigit), "account-name",
                "Expected the storage account's name, of 3 to 24 letters and digits."),
            (AccountKey is null || Base64.IsValid(AccountKey.Value), "account-key", "Expected the account's key in base64."),
            (AccountKey is null || SasToken is null, "sas-token", "Set either a SAS token or the account's key."),
            (!usesIdentity || allowsIdentity, "account-key",
                "Set a key or a SAS token. To use the worker's own identity, the operator must set connect.allow-ambient-credentials."),
            (Endpoint is null || url is { Scheme: "http" or "https", UserInfo: "", Query: "" }, "endpoint",
                "Expected an http:// or https:// URL without credentials or a query."),
            (!usesIdentity || url?.Scheme != "http", "endpoint", "An endpoint without TLS needs a key or a SAS token."),
        ];
        return rules.Where(static rule => !rule.IsValid).Select(static rule => (rule.Key, rule.Problem));
    }
}
