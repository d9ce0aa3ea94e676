namespace ActorBroker.FaultHarness;

/// <summary>
/// The laws of what may exist once only, judged by the events of all nodes: instances of the singleton, and of each entity, are never active at
/// the same time. An instance is active from its start to its stop or the end of its process, except while the process is paused.
/// A minority keeps running behind a partition, where epochs fence it, so its instances count only until the partition starts.
/// </summary>
/// <param name="events">What happened.</param>
internal sealed class Lifetimes(List<ClusterEvent> events)
{
    /// <summary>Everything that breaks a law; empty if nothing does.</summary>
    public List<string> Problems() => [.. Overlaps("singleton"), .. Overlaps("entity"), .. LateAnswers()];

    /// <summary>Returns whether another node started the singleton during the pause that an event ends.</summary>
    public bool WasReplacedDuringPause(ClusterEvent resumed) =>
        events.FindLast(e => e.TimeUs < resumed.TimeUs && (e.Kind == "singleton-start" || (e.Kind == "pause" && e.Node == resumed.Node)))
            is { Kind: "singleton-start" };

    private IEnumerable<string> Overlaps(string kind)
    {
        foreach (var lives in Lives(kind).GroupBy(static life => life.Name))
        {
            var spans = lives.SelectMany(Active).OrderBy(static span => span.FromUs).ToList();
            for (var i = 0; i < spans.Count; i++)
            {
                for (var j = i + 1; j < spans.Count && spans[j].FromUs < spans[i].ToUs; j++)
                {
                    if (spans[i].Life != spans[j].Life && !Excused(spans[i], spans[j]) && !Excused(spans[j], spans[i]))
                    {
                        var togetherUs = Math.Min(spans[i].ToUs, spans[j].ToUs) - spans[j].FromUs;
                        yield return $"{lives.Key} was active at two places for {(togetherUs > 1_000_000_000 ? "ever" : $"{togetherUs / 1000.0:0.0} ms")}: {spans[i].Life.Instance} and {spans[j].Life.Instance}";
                    }
                }
            }
        }
    }

    /// <summary>An instance that was replaced while its process was paused is excused if it has stopped since.</summary>
    private bool Excused(Span woken, Span other) =>
        woken.AfterPause && other.Life.StartUs > woken.Life.StartUs && woken.ToUs != long.MaxValue;

    /// <summary>Nobody but its own node may be answered by an instance to a question that was asked when another had replaced it.</summary>
    private IEnumerable<string> LateAnswers()
    {
        var lives = Lives("singleton").ToDictionary(static life => life.Instance);
        var isolated = events.Where(static e => e.Kind == "isolated").Select(static e => e.Incarnation).ToHashSet();
        foreach (var answer in events.Where(static e => e.Kind == "answer"))
        {
            var by = lives.GetValueOrDefault(answer.Words[1]);
            if (by is null || ActorCluster.NodeOf(by.Instance) == answer.Node || isolated.Contains(answer.Incarnation))
            {
                continue;
            }

            if (lives.Values.FirstOrDefault(other => other.StartUs > by.StartUs && other.StartUs < answer.AskedUs) is { } newer)
            {
                yield return $"node {answer.Node} was answered by {by.Instance} to a question asked {(answer.AskedUs - newer.StartUs) / 1000.0:0.0} ms after {newer.Instance} had started";
            }
        }
    }

    private IEnumerable<Life> Lives(string kind)
    {
        foreach (var start in events.Where(e => e.Kind == kind + "-start"))
        {
            var end = events.Find(e => (e.Kind == kind + "-stop" && e.Words[1] == start.Words[1]) || (e.Kind is "kill" or "terminated" or "isolated" && e.Incarnation == start.Incarnation));
            yield return new Life(start.Words[0], start.Words[1], start.Incarnation, start.TimeUs, end?.TimeUs ?? long.MaxValue);
        }
    }

    /// <summary>The parts of a life in which its process was not paused.</summary>
    private IEnumerable<Span> Active(Life life)
    {
        var fromUs = life.StartUs;
        var afterPause = false;
        foreach (var e in events.Where(e => e.Incarnation == life.Incarnation && e.Kind is ("pause" or "resume") && e.TimeUs > life.StartUs && e.TimeUs < life.EndUs))
        {
            if (e.Kind == "pause")
            {
                yield return new Span(life, fromUs, e.TimeUs, afterPause);
                fromUs = long.MaxValue;
            }
            else
            {
                fromUs = e.TimeUs;
                afterPause = true;
            }
        }

        if (fromUs < life.EndUs)
        {
            yield return new Span(life, fromUs, life.EndUs, afterPause);
        }
    }

    private sealed record Life(string Name, string Instance, int Incarnation, long StartUs, long EndUs);

    private sealed record Span(Life Life, long FromUs, long ToUs, bool AfterPause);
}
