using ActorBroker.Model.Options;

namespace ActorBroker.Configuration;

/// <summary>Binds the settings under <c>tiering</c>.</summary>
internal static class TieringBinder
{
    public static TieringOptions Bind(SettingsReader read, TieringOptions options)
    {
        StoreBinder.Check(read, "tiering", options.Store, options.S3, options.Azure);
        return options with
        {
            MaxCopyBytesPerSecond = RateOf(options.MaxCopyBytesPerSecond),
            MaxFetchBytesPerSecond = RateOf(options.MaxFetchBytesPerSecond),
        };
    }

    private static long RateOf(long setting) => setting > 0 ? setting : long.MaxValue;
}
