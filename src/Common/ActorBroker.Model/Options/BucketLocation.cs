namespace ActorBroker.Model.Options;

/// <summary>The parts of an <c>s3://BUCKET/PREFIX</c> or <c>azure://CONTAINER/PREFIX</c> URL.</summary>
/// <param name="Prefix">Empty, or ends with '/'.</param>
internal sealed record BucketLocation(string Bucket, string Prefix, bool IsAzure)
{
    /// <summary>Splits a URL without validating its names. Returns null if the store is not a bucket.</summary>
    public static BucketLocation? Parse(string? store)
    {
        if (store?.Split("://", 2) is not [("s3" or "azure") and var scheme, var path])
        {
            return null;
        }

        var parts = path.TrimEnd('/').Split('/', 2);
        return new(parts[0], parts is [_, var prefix] ? prefix + '/' : "", scheme == "azure");
    }
}
