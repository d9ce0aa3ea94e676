namespace ActorBroker;

/// <summary>What the process returns.</summary>
internal static class ExitCode
{
    public const int Ok = 0;

    /// <summary>It did not work.</summary>
    public const int Failed = 1;

    /// <summary>The command line or the settings cannot be used; trying again changes nothing.</summary>
    public const int Usage = 2;

    /// <summary>It was told to end by SIGINT and did not get done in time; as shells say it.</summary>
    public const int Interrupted = 130;

    /// <summary>The reader of standard output exited. Shells report SIGPIPE with this code.</summary>
    public const int BrokenPipe = 141;

    /// <summary>The same by SIGTERM.</summary>
    public const int Terminated = 143;

    /// <summary>The command did not stop in time after SIGHUP.</summary>
    public const int HungUp = 129;
}
