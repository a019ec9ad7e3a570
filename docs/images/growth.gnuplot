# Draws growth.svg: run 'gnuplot growth.gnuplot' in this directory.
# Each row is from 'bin/bench --shape standard --reads-only --size SEGMENTS', or from a default run.
$measured << END
# segments  Kafka: start, s  Shelfmark: start, s  Kafka: heap per segment, bytes  Shelfmark: the same
10000       0.776            0.902                1160                            275
100000      1.78             0.767                917                             97.9
1000000     5.43             0.704                582                             81.2
END

set terminal svg size 860,340 font 'sans-serif,13' background '#ffffff'
set output 'growth.svg'
set multiplot layout 1,2
set logscale x
set xrange [7000:1400000]
set yrange [0:*]
set xtics ('10,000' 10000, '100,000' 100000, '1,000,000' 1000000) nomirror
set ytics nomirror
set xlabel 'live segments in 1,000 partitions'
set border 3
set grid ytics linecolor '#dddddd'
set key top left Left reverse
set style data linespoints
set style line 1 linecolor '#777777' linewidth 2 pointtype 5
set style line 2 linecolor '#0072b2' linewidth 2 pointtype 7

set title 'Start to the first correct lookup, seconds'
plot $measured using 1:2 linestyle 1 title "Kafka's default", '' using 1:3 linestyle 2 title 'Shelfmark'

set title 'Heap with every segment in memory, MB'
plot $measured using 1:($1 * $4 / 1e6) linestyle 1 title "Kafka's default", \
    '' using 1:($1 * $5 / 1e6) linestyle 2 title 'Shelfmark'
unset multiplot
