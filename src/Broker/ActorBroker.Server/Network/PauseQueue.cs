using ActorBroker.Model;
using ActorBroker.Platform;

namespace ActorBroker.Server.Network;

/// <summary>Something that a quota holds up.</summary>
internal interface IPaused
{
    /// <summary>The time is over. Must be short and must not throw.</summary>
    void Resume();

    /// <summary>Called now and then before that: whoever has gone away need not be held up any more.</summary>
    void LookAtClient()
    {
    }
}

/// <summary>What is held up by quotas, with one timer for all of it. Any thread.</summary>
internal sealed class PauseQueue(TimeProvider time) : IDisposable
{
    private static readonly TimeSpan LongestSleep = TimeSpan.FromHours(1);

    private readonly CountedLock gate = new();
    private readonly SortedSet<Place> places = [];
    private ITimer? timer;
    private MonotonicTime wakesAt;
    private long lastId;
    private bool isClosed;

    public int Count
    {
        get
        {
            using (gate.Enter())
            {
                return places.Count;
            }
        }
    }

    /// <summary>Resumes it then, unless it is taken out before.</summary>
    public Place Add(IPaused paused, MonotonicTime until)
    {
        Place place;
        using (gate.Enter())
        {
            place = new Place(until, ++lastId, paused);
            if (!isClosed)
            {
                places.Add(place);
                SetTimer();
                return place;
            }
        }

        paused.Resume();
        return place;
    }

    public void Remove(in Place place)
    {
        using (gate.Enter())
        {
            places.Remove(place);
        }
    }

    public void LookAtClients()
    {
        List<Place> all;
        using (gate.Enter())
        {
            if (places.Count == 0)
            {
                return;
            }

            all = [.. places];
        }

        all.ForEach(static place => place.Paused.LookAtClient());
    }

    /// <summary>Holds nothing up any more.</summary>
    public void Dispose()
    {
        List<Place> all;
        using (gate.Enter())
        {
            isClosed = true;
            all = [.. places];
            places.Clear();
            timer?.Dispose();
        }

        all.ForEach(static place => place.Paused.Resume());
    }

    private void OnTimer()
    {
        var due = new List<Place>();
        using (gate.Enter())
        {
            var now = MonotonicTime.Of(time);
            while (places.Count > 0 && places.Min is var first && first.Until <= now)
            {
                places.Remove(first);
                due.Add(first);
            }

            wakesAt = MonotonicTime.Zero;
            if (!isClosed)
            {
                SetTimer();
            }
        }

        due.ForEach(static place => place.Paused.Resume());
    }

    /// <summary>Under the lock.</summary>
    private void SetTimer()
    {
        if (places.Count == 0 || (wakesAt > MonotonicTime.Zero && wakesAt <= places.Min.Until))
        {
            return;
        }

        wakesAt = places.Min.Until;
        var sleep = TimeSpan.FromMilliseconds(Math.Max(1, wakesAt - MonotonicTime.Of(time)));
        timer ??= time.CreateTimer(static queue => ((PauseQueue)queue!).OnTimer(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        timer.Change(sleep < LongestSleep ? sleep : LongestSleep, Timeout.InfiniteTimeSpan);
    }

    internal readonly record struct Place(MonotonicTime Until, long Id, IPaused Paused) : IComparable<Place>
    {
        public int CompareTo(Place other) => Until.CompareTo(other.Until) is var order and not 0 ? order : Id.CompareTo(other.Id);
    }
}
