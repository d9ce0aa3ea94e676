using static ActorBroker.Configuration.AkkaValueRule;

namespace ActorBroker.Configuration;

/// <summary>The keys that every dispatcher's section can have.</summary>
internal static class AkkaDispatcherKeys
{
    public const string Default = "actor.default-dispatcher";
    public const string Internal = "actor.internal-dispatcher";
    public const string Remote = "remote.default-remote-dispatcher";
    public const string ForkJoin = "actor.default-fork-join-dispatcher";
    public const string Backoff = "remote.backoff-remote-dispatcher";

    /// <summary>Akka.NET's start blocks some of a dispatcher's threads while it waits for actors on the same dispatcher.</summary>
    private const int MinThreads = 2;

    private const int MaxThreads = 256;

    /// <summary>The dispatchers that Akka.NET defines for <c>use-dispatcher</c> to select.</summary>
    public static readonly string[] Spare = ["actor.task-dispatcher", ForkJoin, "actor.default-blocking-io-dispatcher", Backoff];

    private static readonly AkkaValueRule BuiltInExecutor =
        Choice("default-executor", "thread-pool-executor", "fork-join-executor", "task-executor");

    private static readonly AkkaValueRule Executor = BuiltInExecutor.Or(Class) with
    {
        Read = static text => text is "channel-executor"
            ? new(null, "channel-executor can block the node's start, so the node uses its default executor. Remove the key.")
            : BuiltInExecutor.Or(Class).OrEmpty().Read(text),
    };

    private static readonly AkkaValueRule Type = Choice("Dispatcher", "TaskDispatcher", "PinnedDispatcher", "ForkJoinDispatcher").Or(Class);

    private static readonly AkkaValueRule SystemType = Type with
    {
        Read = static text => Type.Read(text) is { Text: "PinnedDispatcher" }
            ? new(null, "Akka.NET cannot run its own tasks on a PinnedDispatcher, so the node uses the default type. Remove the key.")
            : Type.Read(text),
    };

    public static IEnumerable<AkkaKey> Of(string dispatcher, AkkaScope scope)
    {
        const string Unread = "Akka.NET does not read it. Remove it.";
        TunableKey[] tunable =
        [
            new("type", dispatcher is Internal or Remote ? SystemType : Type),

            // Most types select their own executor, and do not read this key.
            new("executor", Executor) { IsLenient = true },
            new("throughput", Count(1)),
            new("throughput-deadline-time", Duration("0ms")),
            new("shutdown-timeout", Duration("1ms")),

            // Only a fork-join executor reads these, and it may be inherited from the default dispatcher.
            new("fork-join-executor.parallelism-min", Count(MinThreads, MaxThreads)) { IsLenient = true },
            new("fork-join-executor.parallelism-max", Count(MinThreads, MaxThreads)) { IsLenient = true },
            new("dedicated-thread-pool.thread-count", Count(MinThreads, MaxThreads)) { IsLenient = true },
            new("dedicated-thread-pool.threadtype", Choice("background", "foreground")) { IsLenient = true },
        ];
        IgnoredKey[] ignored =
        [
            new("fork-join-executor.parallelism-factor", "Akka.NET always uses 1. Set parallelism-min and parallelism-max.", "1", "1.0"),
            new("fork-join-executor.task-peeking-mode", Unread),
            new("dedicated-thread-pool.deadlock-timeout", "it would abort a thread that waits for a slow disk. Remove it."),
            new("channel-executor", "the node does not use channel-executor. Remove it."),
            new("current-context-executor", Unread),
            new("default-executor", Unread),
            new("thread-pool-executor", Unread),
            new("attempt-teamwork", Unread),
            new("mailbox-requirement", AkkaKeys.OwnMailboxes, ""),
            new("mailbox-type", AkkaKeys.OwnMailboxes),
        ];
        return tunable.Select(AkkaKey (key) => key with { Scope = scope })
            .Concat(ignored).Select(key => key with { Path = $"{dispatcher}.{key.Path}" });
    }

    /// <summary>Returns whether a key sizes the threads of a fork-join executor.</summary>
    public static bool IsOfForkJoin(string path) => path.Split('.') is [.., "fork-join-executor" or "dedicated-thread-pool", _];
}
