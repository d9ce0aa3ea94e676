using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Checks the settings of an object store. Errors never repeat a URL, which may contain a password.</summary>
internal static class StoreBinder
{
    private const string ExpectedUrl = "expected an http:// or https:// URL without credentials or a query.";

    /// <param name="section">The section that has the keys <c>store</c>, <c>s3</c> and <c>azure</c>.</param>
    public static void Check(SettingsReader read, string section, string? store, S3Options s3, AzureBlobOptions azure)
    {
        var (storeKey, prefix) = ($"{section}.store", $"{section}.s3.");
        var location = BucketLocation.Parse(store);
        if (location is not { IsAzure: false } && FirstChangedKey(s3) is { } unused)
        {
            read.Warn(prefix + unused, $"has no effect, because {storeKey} is not an s3:// URL.");
        }

        if (location is not { IsAzure: true } && azure != new AzureBlobOptions())
        {
            read.Warn(storeKey, $"is not an azure:// URL, so the settings under {section}.azure have no effect.");
        }

        if (location is null)
        {
            if (store is not null && !Path.IsPathFullyQualified(store))
            {
                read.Add(storeKey, "expected s3://BUCKET/PREFIX, azure://CONTAINER/PREFIX or the absolute path of a directory.");
            }

            return;
        }

        if (!Array.TrueForAll($"{location.Bucket}/{location.Prefix}"[..^1].Split('/'), IsName))
        {
            var form = location.IsAzure ? "azure://CONTAINER" : "s3://BUCKET";
            read.Add(storeKey, $"expected {form} or {form}/PREFIX, with only letters, digits, '.', '_', '-' and '=' in each name.");
        }

        if (location.IsAzure)
        {
            azure.Check(allowsIdentity: true).ToList().ForEach(rule => read.Add($"{section}.azure.{rule.Key}", rule.Problem));
            return;
        }

        foreach (var (_, key, problem) in ConnectionRules(s3, prefix).Concat(ObjectRules(s3, prefix)).Where(static rule => rule.IsBroken))
        {
            read.Add(prefix + key, problem);
        }
    }

    private static (bool IsBroken, string Key, string Problem)[] ConnectionRules(S3Options s3, string prefix)
    {
        var (hasRole, hasToken, needsRole) = (s3.RoleArn is not null, s3.WebIdentityTokenFile is not null, $"also set {prefix}role-arn.");
        return
        [
            (!IsUrl(s3.Endpoint), "endpoint", ExpectedUrl),
            (!IsUrl(s3.StsEndpoint), "sts-endpoint", ExpectedUrl),
            (!IsName(s3.Region), "region", "expected the name of a region, such as us-east-1."),
            ((s3.AccessKey is null) != (s3.SecretKey is null), s3.AccessKey is null ? "secret-key" : "access-key",
                $"set both {prefix}access-key and {prefix}secret-key, or neither."),
            (s3 is { SessionToken: not null, AccessKey: null }, "session-token", $"also set {prefix}access-key."),
            (hasToken && !hasRole, "web-identity-token-file", needsRole),
            (s3.RoleExternalId is not null && !hasRole, "role-external-id", needsRole),
            (s3.StsEndpoint is not null && !hasRole, "sts-endpoint", needsRole),
            (hasToken && s3.AccessKey is not null, "web-identity-token-file", $"set either this file or {prefix}access-key."),
            (hasToken && s3.RoleExternalId is not null, "role-external-id", "a web identity cannot have an external id."),
            (s3 is { RoleArn: not null, Endpoint: not null, StsEndpoint: null }, "role-arn",
                $"with a custom endpoint, also set {prefix}sts-endpoint, so that no credentials are sent to Amazon by accident."),
            (s3.RoleSessionName.Length is < 2 or > 64, "role-session-name", "expected 2 to 64 characters."),
            (s3 is { TrustStorePassword: not null, TrustStore: null }, "truststore.password", $"also set {prefix}truststore.location."),
        ];
    }

    private static (bool IsBroken, string Key, string Problem)[] ObjectRules(S3Options s3, string prefix) =>
    [
        (s3.Encryption is not (null or "AES256" or "aws:kms" or "aws:kms:dsse"), "encryption",
            "expected AES256, aws:kms, aws:kms:dsse or null."),
        (s3 is { KmsKeyId: not null, Encryption: null or "AES256" }, "kms-key-id", $"a KMS key needs {prefix}encryption = \"aws:kms\"."),
        (s3.StorageClass is not null && !IsName(s3.StorageClass), "storage-class", "expected a storage class, such as STANDARD_IA."),
        (s3.StorageClass?.ToUpperInvariant() is "GLACIER" or "DEEP_ARCHIVE", "storage-class",
            "objects of an archive class cannot be read until they are restored. Use GLACIER_IR or STANDARD_IA."),
    ];

    private static string? FirstChangedKey(S3Options s3) => s3 switch
    {
        { Endpoint: not null } => "endpoint",
        { AccessKey: not null } => "access-key",
        { RoleArn: not null } => "role-arn",
        { Encryption: not null } => "encryption",
        { KmsKeyId: not null } => "kms-key-id",
        { StorageClass: not null } => "storage-class",
        { TrustStore: not null } => "truststore.location",
        _ => null,
    };

    private static bool IsUrl(string? text) => text is null
        || (Uri.TryCreate(text, UriKind.Absolute, out var url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" });

    private static bool IsName(string text) => text is not ("" or "." or "..")
        && text.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-' or '=');
}
