using ActorBroker.Model;

namespace ActorBroker.Storage.Files;

/// <summary>A log, as far as those know it who sync it in the background.</summary>
public interface IFlushable
{
    /// <summary>Syncs everything that readers can see. Any thread.</summary>
    /// <returns>Everything below survives a power failure.</returns>
    /// <exception cref="DirectoryOfflineException">A sync failed, now or earlier.</exception>
    Offset Flush();
}

/// <summary>Hears of a flush that it asked for. Called on the threads that flush: others wait meanwhile, so do little there.</summary>
public interface IFlushListener
{
    /// <summary>What was in the log when the flush was asked for survives a power failure. The log says how much that is now: it may have been truncated since.</summary>
    void OnFlushed(IFlushable log);

    /// <summary>The flush failed; the log directory is offline.</summary>
    void OnFlushFailed(IFlushable log, Exception error);
}
