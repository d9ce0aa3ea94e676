using ActorBroker.Model.Figures;

namespace ActorBroker.History;

/// <summary>
/// What was measured on a node: of the last 24 hours by 10 seconds, of the last 30 days by 5 minutes. It lies in three files of bounded size that may be deleted at any time. Any thread.
/// </summary>
public sealed class SeriesStore : IDisposable
{
    /// <summary>How often there is to be something to remember.</summary>
    public const long StepMs = 10_000;

    private const long LongStepMs = 300_000;

    /// <summary>Of either ring.</summary>
    private const int Rows = 8_640;

    /// <summary>Of the short steps; five minutes.</summary>
    private const int PendingRows = 30;

    /// <summary>After a longer silence nothing is known of the time between.</summary>
    private const long LongestSilenceMs = 30_000;

    private const int FirstColumns = 64;
    private const string Name = ".actorbroker_history";

    private readonly Lock gate = new();
    private readonly int maxSeries;
    private readonly SeriesCatalogue catalogue;
    private readonly SeriesRing recent;
    private readonly SeriesRing old;
    private double[] sums = [];
    private int[] counts = [];
    private long longStep;
    private long lastMs;

    /// <param name="directory">Where the files are.</param>
    /// <param name="maxSeries">Most metrics that are remembered; more of them are not.</param>
    public SeriesStore(string directory, int maxSeries)
    {
        this.maxSeries = maxSeries;
        catalogue = new SeriesCatalogue(Path.Combine(directory, Name), maxSeries);
        recent = new SeriesRing(Path.Combine(directory, Name + "_10s"), Rows, StepMs, PendingRows);
        old = new SeriesRing(Path.Combine(directory, Name + "_5m"), Rows, LongStepMs, pendingRows: 1);
    }

    /// <summary>Reads what there is.</summary>
    /// <exception cref="IOException">The files cannot be used.</exception>
    public void Open()
    {
        lock (gate)
        {
            catalogue.Load();
            MakeRoom();
        }
    }

    /// <summary>Remembers what was measured at a time. It stands for the time since the last measurement, too: on a busy machine that may be later than it should.</summary>
    /// <exception cref="IOException">It cannot be written.</exception>
    public void Add(long nowMs, IReadOnlyCollection<SeriesSample> samples)
    {
        lock (gate)
        {
            // Before there may be more columns: the row is as wide as they were then.
            EndLongStep(nowMs / LongStepMs * LongStepMs);
            var columns = new int[samples.Count];
            var place = 0;
            foreach (var sample in samples)
            {
                columns[place++] = catalogue.Take(sample.Subject, sample.Metric, nowMs) ?? -1;
            }

            MakeRoom();
            var row = SeriesRing.NewRow(catalogue.Count);
            place = 0;
            foreach (var sample in samples)
            {
                if (columns[place++] is >= 0 and var index)
                {
                    row[index] = (float)sample.Value;
                    sums[index] += sample.Value;
                    counts[index]++;
                }
            }

            var step = nowMs / StepMs * StepMs;
            for (var late = nowMs - lastMs <= LongestSilenceMs ? (lastMs / StepMs * StepMs) + StepMs : step; late < step; late += StepMs)
            {
                recent.Add(late, row);
            }

            lastMs = nowMs;
            recent.Add(step, row);
            catalogue.Save();
        }
    }

    /// <exception cref="IOException">It cannot be read.</exception>
    public IReadOnlyList<SeriesPoints> Read(SeriesQuestion question)
    {
        lock (gate)
        {
            var ring = question.FromMs >= lastMs - recent.SpanMs + StepMs ? recent : old;
            var wanted = question.Subjects.SelectMany(subject => catalogue.Of(subject).Select(column => new Line(subject, column.Metric, column.Index, column.SinceMs, question.Count))).ToArray();
            ring.Read(question.FromMs, question.FromMs + (question.StepMs * question.Count), (atMs, row) =>
            {
                var step = (int)((Math.Max(atMs, question.FromMs) - question.FromMs) / question.StepMs);
                foreach (var line in wanted)
                {
                    // What stands further back was another metric's.
                    if (line.Index < row.Length && atMs + ring.StepMs > line.SinceMs)
                    {
                        line.Add(step, row[line.Index]);
                    }
                }
            });
            return [.. wanted.Select(static line => line.ToPoints())];
        }
    }

    /// <summary>Writes what was not written yet, where that is possible.</summary>
    public void Dispose()
    {
        lock (gate)
        {
            try
            {
                recent.Flush();
            }
            catch (IOException)
            {
                // It is lost, and does no harm.
            }

            recent.Dispose();
            old.Dispose();
        }
    }

    private void MakeRoom()
    {
        var columns = FirstColumns;
        while (columns < catalogue.Count)
        {
            columns *= 2;
        }

        columns = Math.Min(columns, maxSeries);
        recent.Open(columns);
        old.Open(columns);
        Array.Resize(ref sums, Math.Max(sums.Length, columns));
        Array.Resize(ref counts, Math.Max(counts.Length, columns));
    }

    /// <summary>Writes the means of a long step when the next one has begun.</summary>
    private void EndLongStep(long step)
    {
        if (longStep != 0 && step != longStep)
        {
            var row = new float[sums.Length];
            for (var i = 0; i < row.Length; i++)
            {
                row[i] = counts[i] == 0 ? float.NaN : (float)(sums[i] / counts[i]);
            }

            old.Add(longStep, row);
            Array.Clear(sums);
            Array.Clear(counts);
        }

        longStep = step;
    }

    /// <summary>The mean of each step of a question, of one metric.</summary>
    private sealed class Line(string subject, string metric, int index, long sinceMs, int steps)
    {
        private readonly double[] sums = new double[steps];
        private readonly int[] counts = new int[steps];

        public int Index => index;

        public long SinceMs => sinceMs;

        public void Add(int step, float value)
        {
            if (!float.IsNaN(value) && step < steps)
            {
                sums[step] += value;
                counts[step]++;
            }
        }

        public SeriesPoints ToPoints() => new(subject, metric, [.. sums.Select((sum, step) => counts[step] == 0 ? (float?)null : (float)(sum / counts[step]))]);
    }
}
