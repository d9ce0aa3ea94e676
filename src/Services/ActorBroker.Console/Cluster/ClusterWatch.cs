using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Protocol;

namespace ActorBroker.WebConsole.Cluster;

/// <summary>
/// Keeps a picture of all topics and groups for one user, and renews it while somebody looks: requests are answered from memory. It asks each broker a few times, however many topics there are,
/// and then rests ten times as long as that took. Some time after the last look it forgets everything.
/// </summary>
internal sealed class ClusterWatch(KafkaAdmin admin, TimeProvider time)
{
    /// <summary>The least time between two rounds, in milliseconds.</summary>
    private const int MinRestMs = 2_000;
    private const int MaxRestMs = 60_000;

    /// <summary>Settings change rarely, and those that change here are noticed at once. In milliseconds.</summary>
    private const int SettingsMaxAgeMs = 30_000;

    /// <summary>Without a look for so long it ends. In milliseconds.</summary>
    private const int IdleMs = 30_000;

    /// <summary>The settings of so many topics are loaded while somebody waits.</summary>
    private const int FewTopics = 100;

    /// <summary>How long the first one waits in all for what takes longer than the names, in milliseconds.</summary>
    private const int PatienceMs = 200;

    private static readonly string[] SettingNames = ["retention.ms", "retention.bytes", "cleanup.policy", "min.insync.replicas"];

    private readonly Lock gate = new();
    private ClusterPicture picture = new([]);
    private Task? names;
    private TaskCompletionSource whole = New();
    private bool isRunning;
    private long lastLook;
    private long settingsAt;

    /// <summary>Orders the surveys of groups and the changes, so that a slow survey cannot bring back an older list.</summary>
    private long groupsSequence;
    private long shownGroupsSequence;

    /// <summary>The picture as it is; the first ones lack what takes longer.</summary>
    /// <exception cref="KafkaException">The cluster cannot be asked.</exception>
    public async Task<ClusterPicture> LookAsync(CancellationToken cancellation)
    {
        var began = time.NowMs();
        Task loading;
        Task complete;
        lock (gate)
        {
            lastLook = began;
            loading = names is null or { IsFaulted: true } or { IsCanceled: true } ? names = LoadTopicsAsync() : names;
            complete = whole.Task;
            if (!isRunning)
            {
                isRunning = true;
                _ = Task.Run(RepeatAsync, CancellationToken.None);
            }
        }

        await loading.WaitAsync(cancellation).ConfigureAwait(false);
        if (!complete.IsCompleted && began + PatienceMs - time.NowMs() is > 0 and var left)
        {
            await Task.WhenAny(complete, Task.Delay(TimeSpan.FromMilliseconds(left), time, cancellation)).ConfigureAwait(false);
        }

        return picture;
    }

    /// <summary>Somebody made, changed or deleted a topic: the next look sees it.</summary>
    public void Changed(string topic)
    {
        Update(before => before with { Settings = before.Settings?.Where(one => one.Key != topic).ToDictionary() });
        lock (gate)
        {
            names = null;
        }
    }

    /// <summary>Somebody moved or deleted a group.</summary>
    public void GroupsChanged() => ShowGroups(null, Interlocked.Increment(ref groupsSequence));

    /// <summary>Reads all groups with their lag, and puts them into the picture.</summary>
    public async Task<IReadOnlyList<GroupLag>> LoadGroupsAsync(CancellationToken cancellation = default)
    {
        var sequence = Interlocked.Increment(ref groupsSequence);
        var groups = await admin.Survey.GroupsAsync(cancellation: cancellation).ConfigureAwait(false);
        var lags = await GroupLag.ReadAsync(admin, groups, picture, cancellation).ConfigureAwait(false);
        ShowGroups(lags, sequence);
        return lags;
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Update(Func<ClusterPicture, ClusterPicture> change)
    {
        lock (gate)
        {
            picture = change(picture);
        }
    }

    private async Task RepeatAsync()
    {
        while (true)
        {
            var began = time.NowMs();
            foreach (var load in (Func<Task>[])[LoadTopicsAsync, LoadOffsetsAsync, () => LoadGroupsAsync(), LoadSettingsAsync])
            {
                await TryAsync(load).ConfigureAwait(false);
            }

            whole.TrySetResult();
            var restMs = Math.Clamp(10 * (time.NowMs() - began), MinRestMs, MaxRestMs);
            await Task.Delay(TimeSpan.FromMilliseconds(restMs), time).ConfigureAwait(false);
            lock (gate)
            {
                if (time.NowMs() - lastLook >= IdleMs)
                {
                    (isRunning, picture, names, whole) = (false, new ClusterPicture([]), null, New());
                    return;
                }
            }
        }
    }

    /// <summary>What cannot be had, or may not be seen, leaves the picture as it is. Where there is none yet, whoever looks asks for himself, and is told.</summary>
    private static async Task TryAsync(Func<Task> loadAsync)
    {
        try
        {
            await loadAsync().ConfigureAwait(false);
        }
        catch (Exception problem) when (problem is KafkaException or ObjectDisposedException or OperationCanceledException)
        {
            // The next round tries again.
        }
    }

    private async Task LoadTopicsAsync()
    {
        var topics = await admin.ListTopicsAsync(includeInternal: true).ConfigureAwait(false);
        Update(before => before with { Topics = topics });
        var unknown = topics.Where(topic => picture.Settings?.ContainsKey(topic.Name) != true).Select(static topic => topic.Name).ToList();
        if (unknown.Count is > 0 and <= FewTopics)
        {
            var added = await SettingsAsync(unknown).ConfigureAwait(false);
            Update(before => before with { Settings = (before.Settings ?? new Dictionary<string, TopicSettings>()).Concat(added).DistinctBy(static one => one.Key).ToDictionary() });
        }
    }

    private async Task LoadOffsetsAsync()
    {
        var ends = await admin.Survey.OffsetsAsync(picture.Topics, OffsetSpec.Latest).ConfigureAwait(false);
        Update(before => before with { Ends = ends });
    }

    private void ShowGroups(IReadOnlyList<GroupLag>? groups, long sequence)
    {
        lock (gate)
        {
            if (sequence > shownGroupsSequence)
            {
                shownGroupsSequence = sequence;
                picture = picture with { Groups = groups };
            }
        }
    }

    private async Task LoadSettingsAsync()
    {
        var names = picture.Topics.Select(static topic => topic.Name).ToList();
        if (time.NowMs() - settingsAt > SettingsMaxAgeMs || names.Exists(name => picture.Settings?.ContainsKey(name) != true))
        {
            var settings = await SettingsAsync(names).ConfigureAwait(false);
            settingsAt = time.NowMs();
            Update(before => before with { Settings = settings });
        }
    }

    private async Task<Dictionary<string, TopicSettings>> SettingsAsync(IEnumerable<string> topics) =>
        (await admin.DescribeConfigsAsync(topics.Select(ConfigResource.Topic), SettingNames).ConfigureAwait(false))
            .Where(static one => one.Error == ErrorCode.None).ToDictionary(static one => one.Resource.Name, static one => Read(one.Entries));

    private static TopicSettings Read(IReadOnlyList<ConfigEntry> entries)
    {
        return new TopicSettings(Limit("retention.ms"), Limit("retention.bytes"), Text("cleanup.policy"), (int)(Limit("min.insync.replicas") ?? 1));

        string Text(string name) => entries.FirstOrDefault(entry => entry.Name == name)?.Value ?? "";

        long? Limit(string name) => long.TryParse(Text(name), CultureInfo.InvariantCulture, out var number) && number >= 0 ? number : null;
    }
}
